using System.Text.Json;
using Avro.Generic;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Testing;
using Confluent.Kafka.SyncOverAsync;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Shop.Messages;
using Theirs = Confluent.Kafka;

namespace Barnabas.Interop.Tests.Schemas;

/// <summary>
/// Other people's serializers use our registry, and read each other's records and ours. Each topic is named WRITER.FORMAT[.VARIANT], and has one record whose
/// customer is the topic's name.
/// </summary>
public sealed class RegistryClientsTests : IAsyncLifetime
{
    private const string Address = """{"type":"record","name":"Address","namespace":"Shop","fields":[{"name":"city","type":"string"}]}""";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private static readonly Avro.RecordSchema OrderSchema = (Avro.RecordSchema)Avro.Schema.Parse(
        """{"type":"record","name":"Order","namespace":"Shop","fields":[{"name":"customer","type":"string"},{"name":"amount","type":"long","default":0}]}""");

    private static readonly string[] Topics =
    [
        .. from writer in new[] { "ours", "dotnet", "js", "kafkajs", "produce" }
           from format in new[] { "avro", "json", "protobuf" }
           from variant in new[] { "", ".header", ".nested" }
           where (writer, format, variant) is not (("dotnet", "protobuf", _) or ("kafkajs" or "produce", _, not "") or (_, not "protobuf", ".nested"))
           select $"{writer}.{format}{variant}",
    ];

    private KafkaCluster _kafka = null!;

    public async ValueTask InitializeAsync() => _kafka = await KafkaCluster.StartAsync();

    public ValueTask DisposeAsync() => _kafka.DisposeAsync();

    [Fact]
    public async Task Four_clients_register_produce_and_read_each_others_records()
    {
        await Task.WhenAll(Topics.Select(topic => _kafka.CreateTopicAsync(topic)));
        foreach (string topic in Topics)
        {
            await (topic.Split('.')[0] switch
            {
                "ours" => WriteOursAsync(topic),
                "dotnet" => WriteTheirsAsync(topic),
                "produce" => WriteLineAsync(topic),
                _ => Task.CompletedTask,
            });
        }

        string[] printed = (await NodeScript.RunAsync("registry-clients.js", [], NodeInput())).Succeeded().Lines;

        string[] standard = [.. Topics.Except(["kafkajs.protobuf"])];
        string[] expected =
        [
            .. standard.Select(static topic => $"js {topic} {topic}"),
            .. Topics.Where(static topic => topic.Split('.').Length == 2).Select(static topic => $"kafkajs {topic} {topic}"),
            "deleted 1 1",
        ];
        Assert.True(expected.Order().SequenceEqual(printed.Order()), string.Join('\n', [.. printed.Except(expected), "missing:", .. expected.Except(printed)]));
        Assert.Equal(standard, await Task.WhenAll(standard.Select(ReadOursAsync)));
        string[] withoutProtobuf = [.. Topics.Where(static topic => !topic.Contains("protobuf", StringComparison.Ordinal))];
        Assert.Equal(withoutProtobuf, await ReadTheirsAsync(withoutProtobuf));
    }

    [Fact]
    public async Task Confluents_client_manages_subjects_and_follows_references()
    {
        using CachedSchemaRegistryClient client = NewClient();
        Theirs.SerializationContext context = new(Theirs.MessageComponentType.Value, "t");
        AvroSerializer<GenericRecord> withoutRegistration = new(client, new AvroSerializerConfig { AutoRegisterSchemas = false });
        Assert.Equal(40401, (await Assert.ThrowsAsync<SchemaRegistryException>(() => withoutRegistration.SerializeAsync(NewOrder("a"), context))).ErrorCode);
        int id = await client.RegisterSchemaAsync("t-value", new Schema(OrderSchema.ToString(), SchemaType.Avro));
        Assert.Equal(id, (await withoutRegistration.SerializeAsync(NewOrder("a"), context))[4]);

        await client.RegisterSchemaAsync("address", new Schema(Address, SchemaType.Avro));
        Schema referring = new(
            """{"type":"record","name":"Shop.Order","fields":[{"name":"to","type":"Shop.Address"}]}""", [new("Shop.Address", "address", 1)], SchemaType.Avro);
        Assert.False(await client.IsCompatibleAsync("t-value", referring));
        Assert.Equal(409, (await Assert.ThrowsAsync<SchemaRegistryException>(() => client.RegisterSchemaAsync("t-value", referring))).ErrorCode);
        Assert.Equal(Compatibility.None, await client.UpdateCompatibilityAsync(Compatibility.None, "t-value"));
        byte[] record = [0, 0, 0, 0, (byte)await client.RegisterSchemaAsync("t-value", referring), 2, (byte)'x'];

        using CachedSchemaRegistryClient fresh = NewClient();
        GenericRecord theirs = await new AvroDeserializer<GenericRecord>(fresh).DeserializeAsync(record, false, context);
        GenericRecord? ours =
            await Deserializers.Avro<GenericRecord>(new() { Url = _kafka.SchemaRegistryUrl }).DeserializeAsync(record, false, new("t", RecordPart.Value, null));
        Assert.All([theirs, ours!], static order => Assert.Equal("x", ((GenericRecord)order["to"])["city"]));
        Assert.Equal([1, 2], await fresh.GetSubjectVersionsAsync("t-value"));
        Assert.Equal(["address", "t-value"], await fresh.GetAllSubjectsAsync());
    }

    private static GenericRecord NewOrder(string customer)
    {
        GenericRecord order = new(OrderSchema);
        order.Add("customer", customer);
        order.Add("amount", 3L);
        return order;
    }

    private static string Proto(string name) => Repository.Read($"tests/Barnabas.Interop.Tests/Schemas/{name}.proto");

    private string NodeInput() => JsonSerializer.Serialize(new
    {
        brokers = _kafka.BootstrapServers,
        url = _kafka.SchemaRegistryUrl,
        descriptors = new FileDescriptorSet { File = { Money.Descriptor.File.ToProto(), Payment.Descriptor.File.ToProto() } }.ToByteArray(),
        protos = new { money = Proto("money"), payment = Proto("payment") },
        topics = Topics,
    });

    private CachedSchemaRegistryClient NewClient() => new(new SchemaRegistryConfig { Url = _kafka.SchemaRegistryUrl });

    /// <summary>Runs <c>barnabas produce</c>, with the schema that our serializer has registered.</summary>
    private async Task WriteLineAsync(string topic)
    {
        string format = topic.Split('.')[1];
        using CachedSchemaRegistryClient client = NewClient();
        await client.RegisterSchemaAsync($"{topic}-value", (await client.GetLatestSchemaAsync($"ours.{format}-value")).Schema);
        string line = JsonSerializer.Serialize<object>(
            format == "protobuf" ? new { customer = topic, total = new { cents = 3 } } : new { customer = topic, amount = 3 });
        string[] arguments =
            ["produce", topic, "-k", "key", "--bootstrap-server", _kafka.BootstrapServers, "--schema-registry", _kafka.SchemaRegistryUrl];
        (await Tool.RunAsync(BrokerProcess.Executable(), arguments, line)).Succeeded();
    }

    private Task WriteOursAsync(string topic)
    {
        return topic.Split('.') switch
        {
            [_, "avro", ..] => SendAsync(Serializers.Avro<GenericRecord>(), NewOrder(topic)),
            [_, "json", ..] => SendAsync(Serializers.JsonSchema<Order>(JsonSerializerOptions.Web), new Order { Customer = topic, Amount = 3 }),
            [.., "nested"] => SendAsync(Serializers.Protobuf<Receipt.Types.Line>(), new Receipt.Types.Line { Customer = topic }),
            _ => SendAsync(Serializers.Protobuf<Payment>(), new Payment { Customer = topic, Total = new() { Cents = 3 } }),
        };

        async Task SendAsync<T>(ISerializer serializer, T value)
        {
            await using KafkaProducer<string, T> producer = new(new()
            {
                BootstrapServers = _kafka.BootstrapServers,
                SchemaRegistry = new() { Url = _kafka.SchemaRegistryUrl, SchemaIdInHeader = topic.EndsWith(".header", StringComparison.Ordinal) },
                ValueSerializer = serializer,
            });
            await producer.SendAsync(new(topic, "key", value));
        }
    }

    private Task<string> ReadOursAsync(string topic)
    {
        return topic.Split('.') switch
        {
            [_, "avro", ..] => ReadAsync<GenericRecord>(Deserializers.Avro<GenericRecord>(), static order => (string)order["customer"]),
            [_, "json", ..] => ReadAsync<Order>(Deserializers.JsonSchema<Order>(JsonSerializerOptions.Web), static order => order.Customer),
            [.., "nested"] => ReadAsync<Receipt.Types.Line>(Deserializers.Protobuf<Receipt.Types.Line>(), static line => line.Customer),
            _ => ReadAsync<Payment>(Deserializers.Protobuf<Payment>(), static payment => payment.Total.Cents == 3 ? payment.Customer : ""),
        };

        async Task<string> ReadAsync<T>(IDeserializer deserializer, Func<T, string> customerOf)
        {
            await using KafkaConsumer<string, T> consumer = new(new()
            {
                BootstrapServers = _kafka.BootstrapServers,
                AutoOffsetReset = AutoOffsetReset.Earliest,
                SchemaRegistry = new() { Url = _kafka.SchemaRegistryUrl },
                ValueDeserializer = deserializer,
            });
            consumer.Assign([new(topic, 0)]);
            return customerOf(Assert.Single(await consumer.PollAsync(Bound)).Value);
        }
    }

    private async Task WriteTheirsAsync(string topic)
    {
        using CachedSchemaRegistryClient client = NewClient();
        var form = topic.EndsWith(".header", StringComparison.Ordinal) ? SchemaIdSerializerStrategy.Header : SchemaIdSerializerStrategy.Prefix;
        await (topic.Contains("avro", StringComparison.Ordinal)
            ? SendAsync(new AvroSerializer<GenericRecord>(client, new AvroSerializerConfig { SchemaIdStrategy = form }), NewOrder(topic))
            : SendAsync(new JsonSerializer<Order>(client, new JsonSerializerConfig { SchemaIdStrategy = form }), new Order { Customer = topic, Amount = 3 }));

        async Task SendAsync<T>(Theirs.IAsyncSerializer<T> serializer, T value)
        {
            using var producer = new Theirs.ProducerBuilder<string, T>(new Theirs.ProducerConfig { BootstrapServers = _kafka.BootstrapServers })
                .SetValueSerializer(serializer).Build();
            await producer.ProduceAsync(topic, new() { Key = "key", Value = value, Headers = [] }).WaitAsync(Bound);
        }
    }

    private Task<string[]> ReadTheirsAsync(string[] topics) => Task.Run(() =>
    {
        using CachedSchemaRegistryClient client = NewClient();
        Dictionary<string, string> customers = [];
        Read(".avro", new AvroDeserializer<GenericRecord>(client), static order => (string)order["customer"]);
        Read(".json", new JsonDeserializer<Order>(client), static order => order.Customer);
        return Array.ConvertAll(topics, topic => customers[topic]);

        void Read<T>(string format, Theirs.IAsyncDeserializer<T> deserializer, Func<T, string> customerOf)
        {
            using var consumer =
                new Theirs.ConsumerBuilder<string, T>(new Theirs.ConsumerConfig { BootstrapServers = _kafka.BootstrapServers, GroupId = "dotnet" })
                .SetValueDeserializer(deserializer.AsSyncOverAsync()).Build();
            string[] own = Array.FindAll(topics, topic => topic.Contains(format, StringComparison.Ordinal));
            consumer.Assign(own.Select(static topic => new Theirs.TopicPartitionOffset(topic, 0, 0)));
            foreach (var record in own.Select(_ => consumer.Consume(Bound)))
            {
                customers[record.Topic] = customerOf(record.Message.Value);
            }
        }
    });

    public sealed class Order
    {
        [Newtonsoft.Json.JsonProperty("customer")]
        public string Customer { get; set; } = "";

        [Newtonsoft.Json.JsonProperty("amount")]
        public int Amount { get; set; }
    }
}
