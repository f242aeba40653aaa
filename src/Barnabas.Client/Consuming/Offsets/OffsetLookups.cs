using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Consuming.Offsets;

/// <summary>The application's offset lookups, for assigned and other partitions alike. For the application's thread.</summary>
internal sealed class OffsetLookups(ConsumerOptions options, OffsetFinder finder, CallInterrupts wakeups, WantedTopics wanted)
{
    /// <summary>The first record of each partition at or after a time; null if there is none.</summary>
    /// <exception cref="KafkaException">A partition's leader returned an error.</exception>
    public async Task<IReadOnlyDictionary<TopicPartition, OffsetAndTimestamp?>> ByTimeAsync(IReadOnlyDictionary<TopicPartition, long> timestamps, CancellationToken cancellation)
    {
        var found = await FindAsync(timestamps, cancellation).ConfigureAwait(false);
        return found.ToDictionary(static pair => pair.Key, static pair => pair.Value.Offset < 0 ? null : new OffsetAndTimestamp(pair.Value.Offset, pair.Value.Timestamp, pair.Value.LeaderEpoch));
    }

    /// <summary>The beginning or end offset of each partition.</summary>
    /// <exception cref="KafkaException">A partition's leader returned an error.</exception>
    public async Task<IReadOnlyDictionary<TopicPartition, long>> OfAsync(AutoOffsetReset place, IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        long timestamp = place.Timestamp(options.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var found = await FindAsync(partitions.Distinct().ToDictionary(static partition => partition, _ => timestamp), cancellation).ConfigureAwait(false);
        return found.ToDictionary(static pair => pair.Key, static pair => pair.Value.Offset);
    }

    private async Task<Dictionary<TopicPartition, FoundOffset>> FindAsync(IReadOnlyDictionary<TopicPartition, long> timestamps, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, FoundOffset> found;
        wanted.SetLookedUp(timestamps.Keys.Select(static partition => partition.Topic));
        try
        {
            found = await wakeups.RunAsync(bound => finder.FindAsync(timestamps, bound), cancellation).ConfigureAwait(false);
        }
        finally
        {
            wanted.SetLookedUp([]);
        }

        foreach (var (partition, offset) in found)
        {
            if (offset.Error != ErrorCode.None)
            {
                throw new KafkaException(offset.Error, $"{partition}: {offset.Error.Facts.Message}");
            }
        }

        return found;
    }
}
