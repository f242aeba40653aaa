using System.Text.Json;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Table;

namespace Barnabas.TotalsComparison;

/// <summary>The same totals with Streamiz. Its store is in memory, like a table, and the store's topic is the only output.</summary>
internal static class StreamizService
{
    public static async Task RunAsync(Job job, bool caches)
    {
        var store = InMemory.As<string, Total>(Job.Store).WithKeySerdes(new StringSerDes()).WithValueSerdes(new Json<Total>());
        var topology = new StreamBuilder();
        topology.Stream(job.Input, new StringSerDes(), new Json<Payment>())
            .GroupByKey()
            .Aggregate(static () => Total.Zero, static (_, payment, total) => total.Add(payment), caches ? store.WithCachingEnabled() : store);
        using ILoggerFactory logging = LoggerFactory.Create(static log => log.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning));
        var config = new StreamConfig
        {
            ApplicationId = job.Group,
            BootstrapServers = job.Servers,
            Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            Logger = logging,

            // By default, librdkafka stops fetching for a second whenever its queue is full.
            FetchQueueBackoffMs = 10,
        };
        using var stream = new KafkaStream(topology.Build(), config);
        await stream.StartAsync();
        await Task.Delay(Timeout.Infinite);
    }

    /// <summary>Both sides use System.Text.Json. The JSON of Streamiz itself is Newtonsoft's.</summary>
    private sealed class Json<T> : AbstractSerDes<T>
    {
        public override T Deserialize(byte[] data, SerializationContext context) => JsonSerializer.Deserialize<T>(data)!;

        public override byte[] Serialize(T data, SerializationContext context) => JsonSerializer.SerializeToUtf8Bytes(data);
    }
}
