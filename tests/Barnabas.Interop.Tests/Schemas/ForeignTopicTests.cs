using Avro.Generic;
using Barnabas.Testing;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Theirs = Confluent.Kafka;

namespace Barnabas.Interop.Tests.Schemas;

/// <summary><c>barnabas produce</c> adds to topics that other clients have written, and those clients read the result.</summary>
public sealed class ForeignTopicTests : IAsyncLifetime
{
    private const int Users = 20;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private KafkaCluster _kafka = null!;

    public async ValueTask InitializeAsync()
    {
        _kafka = await KafkaCluster.StartAsync();
        await _kafka.CreateTopicAsync("users", 6);
    }

    public ValueTask DisposeAsync() => _kafka.DisposeAsync();

    [Fact]
    public async Task Confluents_deserializers_read_corrections_from_the_partitions_of_their_keys()
    {
        var schema = (Avro.RecordSchema)Avro.Schema.Parse(
            """{"type":"record","name":"User","namespace":"shop","fields":[{"name":"city","type":"string"}]}""");
        using var registry = new CachedSchemaRegistryClient(new SchemaRegistryConfig { Url = _kafka.SchemaRegistryUrl });
        using var producer = new Theirs.ProducerBuilder<string, GenericRecord>(new Theirs.ProducerConfig { BootstrapServers = _kafka.BootstrapServers })
            .SetKeySerializer(new AvroSerializer<string>(registry))
            .SetValueSerializer(
                new AvroSerializer<GenericRecord>(registry, new AvroSerializerConfig { SubjectNameStrategy = SubjectNameStrategy.TopicRecord }))
            .Build();
        var user = new GenericRecord(schema);
        user.Add("city", "Oslo");
        await Task.WhenAll(Enumerable.Range(0, Users).Select(number => producer.ProduceAsync("users", new() { Key = $"user-{number}", Value = user })))
            .WaitAsync(Bound);

        await ProduceAsync("""{"city":"Bonn"}""");

        using var consumer = new Theirs.ConsumerBuilder<byte[], byte[]>(
            new Theirs.ConsumerConfig { BootstrapServers = _kafka.BootstrapServers, GroupId = "judge" }).Build();
        consumer.Assign(Enumerable.Range(0, 6).Select(static index => new Theirs.TopicPartitionOffset("users", index, 0)));
        var keys = new AvroDeserializer<string>(registry);
        var values = new AvroDeserializer<GenericRecord>(registry);
        Dictionary<(int, string), object> cities = [];
        foreach (var record in Enumerable.Range(0, 2 * Users).Select(_ => consumer.Consume(Bound)))
        {
            string key = await keys.DeserializeAsync(record.Message.Key, false, new(Theirs.MessageComponentType.Key, "users"));
            var value = await values.DeserializeAsync(record.Message.Value, false, new(Theirs.MessageComponentType.Value, "users"));
            cities[(record.Partition.Value, key)] = value["city"];
        }

        Assert.Equal(Enumerable.Repeat<object>("Bonn", Users), cities.Values);
    }

    [Fact]
    public async Task Javas_consumer_reads_corrections_from_the_partitions_of_their_keys()
    {
        string topic = $"--bootstrap-server {_kafka.BootstrapServers} --topic users";
        (await Tool.JavaAsync("console-producer", $"{topic} --property parse.key=true --property key.separator=:", LinesOf("Oslo"))).Succeeded();

        await ProduceAsync("Bonn");

        string printing = "--property print.partition=true --property print.key=true";
        var read = await Tool.JavaAsync("console-consumer", $"{topic} --from-beginning --max-messages {2 * Users} {printing}");
        var versions = read.Succeeded().Lines.Select(static line => line.Split('\t')).Where(static fields => fields.Length == 3)
            .GroupBy(static fields => (fields[0], fields[1]), static fields => fields[2]);
        Assert.Equal(Enumerable.Repeat("Oslo Bonn", Users), versions.Select(static cities => string.Join(' ', cities)));
    }

    private static string LinesOf(string value) => string.Concat(Enumerable.Range(0, Users).Select(number => $"user-{number}:{value}\n"));

    private async Task ProduceAsync(string value)
    {
        string[] arguments =
            ["produce", "users", "--key-separator", ":", "--bootstrap-server", _kafka.BootstrapServers, "--schema-registry", _kafka.SchemaRegistryUrl];
        (await Tool.RunAsync(BrokerProcess.Executable(), arguments, LinesOf(value))).Succeeded();
    }
}
