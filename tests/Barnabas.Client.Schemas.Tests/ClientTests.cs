using System.Threading.Channels;
using Avro.Generic;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tables;
using Barnabas.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Shop;

namespace Barnabas.Client.Schemas.Tests;

/// <summary>The serializers in producers, consumers and hosts.</summary>
public sealed class ClientTests(ClientTests.Cluster cluster) : IClassFixture<ClientTests.Cluster>, IAsyncDisposable
{
    private static readonly Order Ann = new() { Customer = "ann", Amount = 3 };
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly TestRegistry _registry = new();
    private readonly string _topic = $"orders-{Guid.NewGuid():N}";

    private string Servers => cluster.Kafka.BootstrapServers;

    public ValueTask DisposeAsync() => _registry.DisposeAsync();

    [Fact]
    public async Task Headers_that_records_share_stay_unchanged_and_tombstones_stay_null()
    {
        Headers shared = new() { { "origin", "shop" } };
        await using (var producer = Producer(_registry.Options with { SchemaIdInHeader = true }))
        {
            await producer.SendAsync(new(_topic, "a", Ann) { Headers = shared });
            await producer.SendAsync(new(_topic, "b", Ann));
            await producer.SendAsync(new(_topic, "c", null));
        }

        await using var consumer = Consumer();
        var records = await consumer.ReadAllAsync().Take(3).ToListAsync().AsTask().WaitAsync(Bound);

        Assert.Single(shared);
        Assert.Equal([Ann, Ann, null], records.Select(static record => record.Value));
        Assert.Equal(["origin,__value_schema_id", "__value_schema_id", ""],
            records.Select(static record => string.Join(',', record.Headers.Select(static header => header.Key))));
    }

    [Theory]
    [InlineData(503)]
    [InlineData(401)]
    [InlineData(404)]
    public async Task An_outage_fails_sends_and_polls_retriably_and_loses_nothing(int status)
    {
        await using var producer = Producer(_registry.Options);
        await using var consumer = Consumer();
        _registry.Failure = status;
        Assert.True((await Assert.ThrowsAsync<SchemaRegistryUnavailableException>(() => producer.SendAsync(new(_topic, "a", Ann)))).IsRetriable);
        _registry.Failure = 0;
        await producer.SendAsync(new(_topic, "a", Ann));

        _registry.Failure = status;
        await Assert.ThrowsAsync<SchemaRegistryUnavailableException>(() => consumer.PollAsync(Bound).AsTask());
        _registry.Failure = 0;

        Assert.Equal(Ann, Assert.Single(await consumer.PollAsync(Bound)).Value);
    }

    [Fact]
    public async Task A_send_that_a_rule_would_encrypt_fails()
    {
        await _registry.RegisterWithRulesAsync($"{_topic}-value", Order.Text, """{"domainRules":[{"name":"hide","type":"ENCRYPT"}]}""");
        await using var producer = Producer(_registry.Options);

        Assert.Contains("'hide'", (await Assert.ThrowsAsync<KafkaException>(() => producer.SendAsync(new(_topic, "a", Ann)))).Message);
        Assert.Contains("'hide'", Assert.Throws<KafkaException>(() => producer.Send(new(_topic, "a", Ann))).Message);
        Assert.Equal(0, (await producer.SendAsync(new(_topic, "a", null))).Offset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Producers_and_consumers_warn_once_in_their_log_of_a_rule(bool choosesType)
    {
        await _registry.RegisterWithRulesAsync($"{_topic}-value", Order.Text, """{"domainRules":[{"name":"valid","type":"CEL"}]}""");
        using var log = new LogLines { Lowest = LogLevel.Warning };
        await using var producer = new KafkaProducer<string, Order?>(new ProducerOptions
        {
            BootstrapServers = Servers,
            SchemaRegistry = _registry.Options,
            ValueSerializer = Serializers.Avro<Order>(),
            Logging = log,
        });
        await producer.SendAsync(new(_topic, "a", Ann));
        await producer.SendAsync(new(_topic, "b", Ann));

        await using var consumer = new KafkaConsumer<string, Order?>(new ConsumerOptions
        {
            BootstrapServers = Servers,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            SchemaRegistry = _registry.Options,
            ValueDeserializer = choosesType ? Deserializers.BySchema<Order>([typeof(Order)]) : Deserializers.Avro<Order>(),
            Logging = log,
        });
        consumer.Assign([new(_topic, 0)]);
        await consumer.ReadAllAsync().Take(2).ToListAsync().AsTask().WaitAsync(Bound);

        Assert.Single(log.Texts, static text => text.Contains("written without their schema's rule 'valid'"));
        Assert.Single(log.Texts, static text => text.Contains("read without their schema's rule 'valid'"));
    }

    [Fact]
    public void A_client_without_a_registry_fails_when_it_is_created() =>
        Assert.Contains("schema.registry.url", Assert.Throws<ClientConfigurationException>(() => Producer(new())).Message);

    [Fact]
    public void Confluents_keys_are_read_and_secrets_are_not_shown()
    {
        var options = ProducerOptions.FromProperties(new Dictionary<string, string>
        {
            ["schema.registry.url"] = "https://ann:hunter1@registry",
            ["basic.auth.user.info"] = "ann:hunter2",
            ["AutoRegisterSchemas"] = "false",
            ["value.subject.name.strategy"] = "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy",
        });

        Assert.Equal(
            new()
            {
                Url = "https://ann:hunter1@registry",
                BasicAuthUserInfo = "ann:hunter2",
                AutoRegisterSchemas = false,
                ValueSubjectNameStrategy = SubjectNaming.TopicRecord,
            },
            options.SchemaRegistry);
        Assert.DoesNotContain("hunter", $"{options} {options.SchemaRegistry}");
        Assert.Throws<ClientConfigurationException>(static () => ProducerOptions.FromProperties([new("key.subject.name.strategy", "com.shop.Own")]));
    }

    [Theory]
    [InlineData("Kafka:schema.registry.url")]
    [InlineData("KAFKA_SCHEMAREGISTRYURL")]
    public async Task A_host_waits_out_an_outage_and_dead_letters_only_the_record_with_an_unknown_id(string key)
    {
        var handled = Channel.CreateUnbounded<Order?>();
        var builder = Builder(key);
        builder.Services.AddKafkaConsumerService<string, Order?>(
            Service() with { DeadLetters = true, Retries = 0 },
            options => options with { GroupId = "g" + _topic, AutoOffsetReset = AutoOffsetReset.Earliest, ValueDeserializer = Deserializers.Avro<Order>() })
            .Handle((record, _, _) => handled.Writer.WriteAsync(record.Value).AsTask());
        using IHost host = builder.Build();
        await host.Services.GetRequiredService<IKafkaProducer<string, Order?>>().SendAsync(new(_topic, 0, null, "a", Ann));
        await using KafkaProducer<string, byte[]> raw = new(new() { BootstrapServers = Servers });
        await raw.SendAsync(new(_topic, 0, null, "unknown", [0, 0, 0, 0, 99]));

        await RunThroughOutageAsync(host);

        Assert.Equal(Ann, await handled.Reader.ReadAsync().AsTask().WaitAsync(Bound));
        await using KafkaConsumer<string, byte[]> letters = new(new() { BootstrapServers = Servers, AutoOffsetReset = AutoOffsetReset.Earliest });
        letters.Assign([new($"{_topic}.g{_topic}.dead-letter", 0)]);
        Assert.Equal("unknown", (await letters.PollAsync(Bound)).First().Key);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_host_of_batches_waits_out_an_outage()
    {
        var handled = Channel.CreateUnbounded<Order?>();
        var builder = Builder("Kafka:schema.registry.url");
        builder.Services.AddSingleton(handled).AddKafkaConsumerService<string, Order?>(
            Service(), options =>
                options with { GroupId = _topic, AutoOffsetReset = AutoOffsetReset.Earliest, ValueDeserializer = Deserializers.Avro<Order>() })
            .HandleBatches<Batches>();
        using IHost host = builder.Build();
        await host.Services.GetRequiredService<IKafkaProducer<string, Order?>>().SendAsync(new(_topic, "a", Ann));

        await RunThroughOutageAsync(host);

        Assert.Equal(Ann, await handled.Reader.ReadAsync().AsTask().WaitAsync(Bound));
        await host.StopAsync();
    }

    private ConsumerServiceOptions Service() => new() { Topics = [_topic], RetryPause = TimeSpan.FromMilliseconds(10) };

    private HostApplicationBuilder Builder(string key)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection(
            [new("ConnectionStrings:kafka", Servers), new(key, _registry.Options.Url), new("Kafka:schema.registry.max.retries", "0")]);
        builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"));
        builder.Services.AddKafkaProducer<string, Order?>(static options => options with { ValueSerializer = Serializers.Avro<Order>() });
        return builder;
    }

    private async Task RunThroughOutageAsync(IHost host)
    {
        _registry.Failure = 503;
        await host.StartAsync();
        await Poll.UntilAsync("three attempts", Bound, () => _registry.Requests.Count(static request => request.Split('?')[0] == "GET /schemas/ids/1") >= 3);
        _registry.Failure = 0;
    }

    [Fact]
    public async Task A_table_refuses_generic_records_as_keys_and_takes_what_they_are_mapped_to()
    {
        await using KafkaProducer<Order?, string?> producer =
            new(new() { BootstrapServers = Servers, SchemaRegistry = _registry.Options, KeySerializer = Serializers.Avro<Order>() });
        Order bob = new() { Customer = "bob", Amount = 3 };
        foreach (var (key, value) in new (Order, string?)[] { (Ann, "old"), (bob, "deleted"), (Ann, "new"), (bob, null) })
        {
            await producer.SendAsync(new(_topic, key, value));
        }

        var keys = Deserializers.Avro<GenericRecord>();
        var options = new ConsumerOptions { BootstrapServers = Servers, SchemaRegistry = _registry.Options, KeyDeserializer = keys };
        await using var refused = new KafkaTable<GenericRecord, string>(_topic, options);
        await using var mapped = new KafkaTable<(string, long), string>(
            _topic, options with { KeyDeserializer = keys.Map(static key => ((string)key["customer"], (long)key["amount"])) });

        Assert.Contains(".Map(", (await Assert.ThrowsAsync<KafkaException>(() => refused.WaitUntilReadyAsync().WaitAsync(Bound))).Message);
        await mapped.WaitUntilReadyAsync().WaitAsync(Bound);
        Assert.Equal((1, "new"), (mapped.Count, mapped[("ann", 3)]));
    }

    private KafkaProducer<string, Order?> Producer(SchemaRegistryOptions registry) =>
        new(new() { BootstrapServers = Servers, SchemaRegistry = registry, ValueSerializer = Serializers.Avro<Order>() });

    private KafkaConsumer<string, Order?> Consumer()
    {
        KafkaConsumer<string, Order?> consumer = new(new()
        {
            BootstrapServers = Servers,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            SchemaRegistry = _registry.Options,
            ValueDeserializer = Deserializers.Avro<Order>(),
        });
        consumer.Assign([new(_topic, 0)]);
        return consumer;
    }

    public sealed class Cluster : IAsyncLifetime
    {
        public KafkaCluster Kafka { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Kafka = await KafkaCluster.StartAsync();

        public ValueTask DisposeAsync() => Kafka.DisposeAsync();
    }

    private sealed class Batches(Channel<Order?> handled) : IBatchHandler<string, Order?>
    {
        public Task HandleAsync(ConsumerRecords<string, Order?> records, CancellationToken cancellation) =>
            handled.Writer.WriteAsync(records.First().Value, cancellation).AsTask();
    }
}
