using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>Keeps writing new keys to a topic, whatever happens to it, and remembers which were acknowledged.</summary>
internal sealed class SteadyProducer : IAsyncDisposable
{
    private readonly PeriodicTimer _pace = new(TimeSpan.FromMilliseconds(10), TimeProvider.System);
    private readonly SemaphoreSlim _turn = new(1);
    private readonly string _topic;
    private readonly Task _running;

    public SteadyProducer(LostCluster site, string topic)
    {
        _topic = topic;
        _running = Task.Run(() => RunAsync(site));
    }

    public ConcurrentQueue<(int Partition, long Offset, string Key)> Acknowledged { get; } = [];

    public Dictionary<TopicPartition, long> Ends => Acknowledged.GroupBy(static one => one.Partition)
        .ToDictionary(all => new TopicPartition(_topic, all.Key), static all => all.Max(static one => one.Offset) + 1);

    /// <summary>Waits until some more records have been acknowledged.</summary>
    public Task WorkAsync()
    {
        int wanted = Acknowledged.Count + 10;
        return Poll.UntilAsync("more records", LostCluster.Bound, () => Acknowledged.Count >= wanted || _running.IsCompleted);
    }

    /// <summary>The producer stays open, but sends nothing meanwhile.</summary>
    public async Task WhileIdleAsync(Func<Task> action)
    {
        await _turn.WaitAsync();
        try
        {
            await action();
        }
        finally
        {
            _turn.Release();
        }
    }

    public Task StopAsync()
    {
        _pace.Dispose();
        return _running;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _turn.Dispose();
    }

    private async Task RunAsync(LostCluster site)
    {
        // A record for a partition that the new topic lacks waits for its timeout.
        var options = new ProducerOptions { LingerMs = 0, RequestTimeoutMs = 10_000, DeliveryTimeoutMs = 10_000 };
        await using var producer = site.Kafka.CreateProducer<string, string>(options);
        for (int number = 0; await _pace.WaitForNextTickAsync(); number++)
        {
            string key = $"order-{number}";
            await WhileIdleAsync(async () =>
            {
                try
                {
                    var place = await producer.SendAsync(new(_topic, key, key));
                    Acknowledged.Enqueue((place.Partition, place.Offset, key));
                }
                catch (KafkaException)
                {
                    // The topic is held or missing, and the record is not acknowledged.
                }
            });
        }
    }
}
