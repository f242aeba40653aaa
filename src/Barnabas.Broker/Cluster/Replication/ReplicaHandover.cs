using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Withdraws replicas that cannot be written, so that the others can take over, and keeps the controller informed of all <see cref="WithdrawnReplicas"/>. Owned
/// by the storage loop.
/// </summary>
internal sealed partial class ReplicaHandover(
    int brokerId, PartitionTable table, FullDisks disks, WithdrawnReplicas withdrawn, Action<IEnumerable<(Guid TopicId, TopicPartition Id)>> report, ILogger logger)
{
    private ImmutableHashSet<TopicPartition> _reported = [];

    /// <summary>Replicas that are no longer withdrawn, and whose partition is waiting for one of them to lead.</summary>
    private TopicPartition[] _returning = [];

    /// <summary>Called once a second.</summary>
    /// <param name="topics">The current metadata.</param>
    /// <param name="waiting">The replicas whose log could not be created.</param>
    public void Check(TopicsImage topics, IEnumerable<(Guid TopicId, int Partition)> waiting)
    {
        // Only as leaders, and so one after the other: if all replicas without a log counted as lost, none would be allowed to start with an empty one.
        var withoutLog = from replica in waiting
                         where topics.Partition(replica.TopicId, replica.Partition)?.Leader == brokerId
                         select new TopicPartition(topics.Find(replica.TopicId)!.Name, replica.Partition);
        withdrawn.Unwritable = [.. OnFullDisks().Concat(withoutLog).Where(id => StateOf(id)?.Isr.Any(member => member != brokerId) == true)];
        if (withdrawn.Unwritable.Except(_reported) is { Count: > 0 } added)
        {
            LogWithdrawn(added.Count, InOrder(added).First());
            foreach (var id in InOrder(added))
            {
                // Consumers that wait at a follower have to look for another replica.
                table.FindTopic(id.Topic, Guid.Empty)?.Find(id.Partition)?.WatchersOf(isFollower: false).OnChanged();
            }
        }

        // Apache Kafka's controller needs some reports twice. It lets a lost replica back into the ISR, and elects one that has returned only at the next report.
        var (before, now) = (_reported, _reported = withdrawn.Unwritable.Union(withdrawn.Tiered));
        TopicPartition[] returned = [.. before.Union(_returning).Union(withdrawn.TakeNoLongerTiered()).Except(now)];
        TopicPartition[] news = [.. now.Where(id => !before.Contains(id) || IsInTheWay(StateOf(id))), .. returned];
        _returning = [.. returned.Where(id => StateOf(id) is { Leader: < 0 } state && (state.Isr.Contains(brokerId) || state.EligibleLeaderReplicas.Contains(brokerId)))];
        if (news.Length > 0)
        {
            report(from id in InOrder(news) let topic = topics.Find(id.Topic) where topic is not null select (topic.Id, id));
        }

        PartitionRegistration? StateOf(TopicPartition id) => topics.Partition(id.Topic, id.Partition);
    }

    private static IEnumerable<TopicPartition> InOrder(IEnumerable<TopicPartition> ids) =>
        ids.OrderBy(static id => id.Topic, StringComparer.Ordinal).ThenBy(static id => id.Partition);

    private bool IsInTheWay(PartitionRegistration? state) => state is { Isr.Length: > 1 } && state.Isr.Contains(brokerId);

    /// <summary>
    /// A follower withdraws when it cannot append, and a leader when a follower has everything. The two exclude each other, so if all disks fill up at once, the
    /// partition still keeps a leader. Both stay withdrawn until there is room, so that leadership does not go back and forth.
    /// </summary>
    private IEnumerable<TopicPartition> OnFullDisks() => disks.Check() is not { Count: > 0 } full
        ? []
        : from topic in table.Topics
          from partition in topic.Hosted
          where full.Contains(FullDisks.DirectoryOf(partition.Log))
              && (withdrawn.Unwritable.Contains(partition.Id) || (partition.Role.IsLeader ? partition.HasSuccessor : partition.HasRefusedRecords))
          select partition.Id;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This broker cannot write to {Count} of its replicas, such as {Example}, and leaves them to the other in-sync replicas until it can. Earlier messages say why")]
    private partial void LogWithdrawn(int count, TopicPartition example);
}
