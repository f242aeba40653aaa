using System.Collections.Concurrent;
using Barnabas.Client.Consuming;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>A producer that keeps writing new keys to a topic, and the consumer of the group billing, which keeps a store of its own.</summary>
internal sealed class RunningShop(LostCluster site, string topic) : IAsyncDisposable
{
    private volatile bool _isStopping;
    private Task _running = Task.CompletedTask;

    public ConcurrentQueue<(int Partition, long Offset, string Key)> Acknowledged { get; } = [];

    public ConcurrentDictionary<string, string> Store { get; } = [];

    /// <summary>How often the consumer has received each key.</summary>
    public ConcurrentDictionary<string, int> Deliveries { get; } = [];

    public void Start()
    {
        _isStopping = false;
        _running = Task.Run(RunAsync);
    }

    /// <summary>Waits until some more records have been written and read.</summary>
    public Task WorkAsync()
    {
        int wanted = Deliveries.Count + 5;
        return Poll.UntilAsync("more records", LostCluster.Bound, () => Deliveries.Count >= wanted || _running.IsCompleted);
    }

    /// <summary>Ends once the consumer has read and committed all records.</summary>
    public Task StopAsync()
    {
        _isStopping = true;
        return _running;
    }

    public async ValueTask DisposeAsync() => await StopAsync();

    private async Task RunAsync()
    {
        using var bound = new CancellationTokenSource(3 * LostCluster.Bound);
        var options = new ConsumerOptions { GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest, FetchMaxWaitMs = 20 };
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await using var consumer = site.Kafka.CreateConsumer<string, string?>(options);
        consumer.Subscribe([topic]);
        while (!_isStopping)
        {
            string key = $"order-{Acknowledged.Count}";
            var place = await producer.SendAsync(new(topic, key, key), bound.Token);
            Acknowledged.Enqueue((place.Partition, place.Offset, key));
            await DrainAsync(consumer, bound.Token);

            // The backup knows a group only from its commits, and the first automatic one takes seconds.
            await consumer.CommitAsync(bound.Token);
        }

        await DrainAsync(consumer, bound.Token);
        await consumer.CommitAsync(bound.Token);
    }

    /// <summary>The last, empty poll sets the pace of the producer.</summary>
    private async Task DrainAsync(KafkaConsumer<string, string?> consumer, CancellationToken cancellation)
    {
        do
        {
            await PollAsync();
        }
        while (consumer.Assignment.Count == 0);

        foreach (var (partition, end) in await consumer.EndOffsetsAsync([.. consumer.Assignment], cancellation))
        {
            while (await consumer.PositionAsync(partition, cancellation) < end)
            {
                await PollAsync();
            }
        }

        await PollAsync();

        async Task PollAsync()
        {
            foreach (var record in await consumer.PollAsync(TimeSpan.FromMilliseconds(50), cancellation))
            {
                if (record.Value is null)
                {
                    Store.TryRemove(record.Key, out _);
                }
                else
                {
                    Store[record.Key] = record.Value;
                }

                Deliveries.AddOrUpdate(record.Key, 1, static (_, count) => count + 1);
            }
        }
    }
}
