using Barnabas.Network.Brokers;

namespace Barnabas.Client.Consuming.Positions;

/// <summary>What the fetches have told a consumer about one of its partitions. Immutable.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Position">The next offset for the application; -1 if it is unknown.</param>
/// <param name="End">The end of the records that the consumer's isolation level lets it read.</param>
/// <param name="HighWatermark">The end of all records.</param>
/// <param name="IsCurrent">Whether the partition has fetched records or waits for room in the buffer, or a broker has just confirmed its ends.</param>
internal readonly record struct PartitionLag(TopicPartition Partition, long Position, long? End, long? HighWatermark, bool IsCurrent)
{
    /// <summary>The time that a response may take beyond <c>fetch.max.wait.ms</c>.</summary>
    private const long SlackMs = 1000;

    /// <summary>Leaves out the paused partitions, which are not fetched. Thread-safe.</summary>
    public static PartitionLag[] Of(Assignment assignment, ConsumerOptions options)
    {
        long sinceMs = options.Time.MonotonicMs - options.FetchMaxWaitMs - SlackMs;
        lock (assignment.Gate)
        {
            return [.. assignment.All.Where(static state => !state.IsSuspended).Select(LagOf)];
        }

        PartitionLag LagOf(PartitionState state)
        {
            // A session's responses leave out the partitions that have not changed.
            bool isConfirmed = !state.IsRefused && (state.RespondedMs >= sinceMs || state.Session?.RespondedMs >= sinceMs);
            return new PartitionLag(
                state.Partition,
                state.HasPosition ? state.Position.Offset : -1,
                state.EndFor(options.IsolationLevel),
                state.HighWatermark,
                state.HasPosition && (isConfirmed || state.BufferedFetches > 0 || state is { IsRefused: false, Session.AwaitsRoom: true }));
        }
    }
}
