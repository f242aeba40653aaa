using System.Diagnostics;
using System.Text.Json.Nodes;
using Barnabas.Client.Administration.Security;
using Barnabas.Interop.Tests.Brokers;
using Confluent.Kafka;

namespace Barnabas.Interop.Tests.Confluent;

/// <summary>librdkafka under quotas. The run against Apache Kafka shows that the expectations are Kafka's.</summary>
public sealed class QuotaTests(ITestOutputHelper output)
{
    private const int Rate = 200_000;
    private const int RecordBytes = 50_000;
    private const int Seconds = 6;
    private const int Records = Seconds * Rate / RecordBytes;

    private int _throttledProducers;
    private int _throttledConsumers;

    [Theory]
    [InlineData(BrokerKind.Barnabas)]
    [InlineData(BrokerKind.Apache)]
    public async Task Librdkafka_is_slowed_down_and_told_so_but_loses_nothing(BrokerKind kind)
    {
        Storm.Require();
        await using TargetBroker broker = new(kind, ("quota.window.num", "2"));
        await broker.StartAsync();
        await LimitAsync(broker, "limited");
        await TopicAdmin.CreateAsync(broker.Port, "orders", 1);
        ClientConfig Common() => new() { BootstrapServers = broker.Bootstrap, ClientId = "limited", StatisticsIntervalMs = 200 };
        using var producer = new ProducerBuilder<int, byte[]>(Common())
            .SetStatisticsHandler((_, json) => _throttledProducers += ThrottlesIn(json)).Build();
        using var consumer = new ConsumerBuilder<int, byte[]>(new ConsumerConfig(Common()) { GroupId = "g", EnableAutoCommit = false, MaxPartitionFetchBytes = RecordBytes })
            .SetStatisticsHandler((_, json) => _throttledConsumers += ThrottlesIn(json)).Build();

        var clock = Stopwatch.StartNew();
        for (int key = 0; key < Records; key++)
        {
            await producer.ProduceAsync("orders", new() { Key = key, Value = new byte[RecordBytes] });
        }

        double writing = clock.Elapsed.TotalSeconds;
        consumer.Assign(new TopicPartitionOffset("orders", 0, 0));
        Assert.All(Enumerable.Range(0, Records), key => Assert.Equal(key, consumer.Consume(TimeSpan.FromMinutes(1)).Message.Key));
        double reading = clock.Elapsed.TotalSeconds - writing;

        output.WriteLine($"{Seconds} seconds' worth took {writing:F1} s to write and {reading:F1} s to read.");
        // What a window allows passes at once.
        Assert.All([writing, reading], static seconds => Assert.InRange(seconds, Seconds / 2, Seconds * 5));
        Assert.All([_throttledProducers, _throttledConsumers], static reports => Assert.NotEqual(0, reports));
    }

    private static int ThrottlesIn(string statistics) => JsonNode.Parse(statistics)!["brokers"]!.AsObject().Count(static broker => (long)broker.Value!["throttle"]!["max"]! > 0);

    private static async Task LimitAsync(TargetBroker broker, string client)
    {
        await using Client.Administration.AdminClient admin = new(new() { BootstrapServers = broker.Bootstrap });
        (await admin.AlterClientQuotasAsync(new Dictionary<QuotaEntity, IReadOnlyDictionary<string, double?>>
        {
            [new(ClientId: client)] = new Dictionary<string, double?> { ["producer_byte_rate"] = Rate, ["consumer_byte_rate"] = Rate },
        })).EnsureSuccess();
    }
}
