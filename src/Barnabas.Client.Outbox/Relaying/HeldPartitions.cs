using Barnabas.Client.Clusters;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Producing.Partitioning;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// Sets aside the rows of partitions that take no writes. The table does not know a key's partition, so the rows are marked as
/// they are read. A partition stays held until all its marks are cleared, which keeps the order. Used by the relay's loop only.
/// </summary>
internal sealed class HeldPartitions(
    OutboxDatabase database, string holder, RelayProducer producer, PartitionWatch watch, TimeProvider time, ILogger logger)
{
    /// <summary>How often to look for marks that a relay wrote just as it lost its lease.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<TopicPartition, string> _held = [];
    private long? _sweptAt;

    public IEnumerable<string> Reasons => _held.Select(static held => $"The records for {held.Key} are waiting: {held.Value}");

    /// <summary>Clears the marks of partitions that are back, and of earlier relays. Call it only between two batches.</summary>
    public async Task ReleaseAsync(CancellationToken cancellation)
    {
        ClusterClient cluster = producer.Current.Cluster;
        string[] topics = [.. _held.Keys.Select(static partition => partition.Topic).Distinct()];
        cluster.AddTopics(topics);
        await watch.LearnAsync(cluster, topics, isStalled: false).ConfigureAwait(false);
        TopicPartition[] back = [.. _held.Keys.Where(partition => watch.ErrorOf(partition, cluster.View) is null)];
        if (back.Length > 0 || _sweptAt is not { } swept || time.GetElapsedTime(swept) > SweepInterval)
        {
            Array.ForEach(back, partition => _held.Remove(partition));
            await database.RunAsync(context => RecordTable.ReleaseAsync(context, _held.Keys, holder, cancellation)).ConfigureAwait(false);
            _sweptAt = time.GetTimestamp();
        }
    }

    /// <summary>Marks the rows that have to wait, and returns the others, with a partition if the choice matters.</summary>
    public async Task<List<OutboxRow>> HoldAsync(List<OutboxRow> batch, ClusterView view, CancellationToken cancellation)
    {
        HashSet<TopicPartition> closed = [.. _held.Keys, .. watch.Unwritable(batch.Select(static row => row.Topic).Distinct(), view)];
        if (closed.Count == 0)
        {
            return batch;
        }

        Dictionary<string, int[]> open = closed.Select(static partition => partition.Topic).Distinct().ToDictionary(
            static topic => topic,
            topic => Enumerable.Range(0, view.FindTopic(topic)?.Partitions.Length ?? 0)
                .Where(index => !closed.Contains(new TopicPartition(topic, index))).ToArray());
        List<OutboxRow> placed = batch.ConvertAll(row => row.Partition is null && open.TryGetValue(row.Topic, out int[]? partitions)
            ? row with { Partition = Choose(row, view, partitions) }
            : row);
        foreach (var rows in placed.GroupBy(PartitionOf).Where(rows => closed.Contains(rows.Key)))
        {
            if (watch.ErrorOf(rows.Key, view) is { } reason && _held.TryAdd(rows.Key, reason))
            {
                RelayLog.PartitionHeld(logger, rows.Key, reason);
            }

            long[] ids = [.. rows.Select(static row => row.Id)];
            await database.RunAsync(context => RecordTable.HoldAsync(context, ids, rows.Key, holder, cancellation)).ConfigureAwait(false);
        }

        return placed.FindAll(row => !closed.Contains(PartitionOf(row)));
    }

    private static TopicPartition PartitionOf(OutboxRow row) => new(row.Topic, row.Partition ?? IPartitioner.Any);

    private int? Choose(OutboxRow row, ClusterView view, int[] open)
    {
        if (view.FindTopic(row.Topic) is not { Partitions.Length: > 0 } topic)
        {
            return null;
        }

        int chosen = producer.Current.Partitioner.Partition(new PartitionerInput
        {
            Topic = topic,
            Cluster = view,
            HasKey = row.Key is not null,
            Key = row.Key,
            HasValue = row.Value is not null,
            Value = row.Value,
        });
        if (chosen != IPartitioner.Any)
        {
            return chosen;
        }

        // The producer would keep to its sticky partition, even if that one takes no writes.
        return open.Length == 0 ? 0 : open[Math.Abs(row.Id % open.Length)];
    }
}
