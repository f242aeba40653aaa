using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Withdraws replicas that cannot be written or are damaged, so that the others can take over, and keeps the controller
/// informed of all <see cref="WithdrawnReplicas"/>.
/// </summary>
internal sealed partial class ReplicaHandover(
    int brokerId,
    PartitionTable table,
    FullDisks disks,
    UnhealthyReplicas unhealthy,
    WithdrawnReplicas withdrawn,
    Action<IEnumerable<(Guid TopicId, TopicPartition Id)>> report,
    ILogger logger)
{
    /// <summary>Guards the fields, and is never held while waiting for a disk.</summary>
    private readonly Lock _gate = new();
    private ImmutableHashSet<TopicPartition> _reported = [];

    /// <summary>Replicas that are no longer withdrawn, and whose partition is waiting for one of them to lead.</summary>
    private TopicPartition[] _returning = [];

    /// <summary>Called once a second by the storage loop.</summary>
    /// <param name="topics">The current metadata.</param>
    /// <param name="waiting">The replicas whose log could not be created.</param>
    public void Check(TopicsImage topics, IEnumerable<(Guid TopicId, int Partition)> waiting)
    {
        // Only as leaders, and so one after the other: if all replicas without a log counted as lost, none would be allowed to start with an empty one.
        var withoutLog = from replica in waiting
                         where topics.Partition(replica.TopicId, replica.Partition)?.Leader == brokerId
                         select new TopicPartition(topics.Find(replica.TopicId)!.Name, replica.Partition);
        withdrawn.Unwritable = WithOthersInSync(OnFullDisks().Concat(withoutLog), topics);
        Update(topics);
    }

    /// <summary>Called once a second by a timer, because a disk that hangs may have caught the storage loop.</summary>
    public void CheckStalls(TopicsImage topics)
    {
        if (unhealthy.HasStalled)
        {
            Update(topics);
        }
    }

    private void Update(TopicsImage topics)
    {
        TopicPartition[] added;
        lock (_gate)
        {
            var stalled = unhealthy.HasStalled ? unhealthy.Stalled(withdrawn.Stalled) : [];
            var notLed = unhealthy.MayBlockMetadata ? NotLedYet(topics) : [];
            withdrawn.Stalled = WithOthersInSync(stalled.Concat(notLed), topics);
            withdrawn.Damaged = [.. from replica in unhealthy.Damaged() where replica.Repair.MustWithdraw select replica.Id];
            var unusable = withdrawn.Unwritable.Union(withdrawn.Stalled).Union(withdrawn.Damaged);
            added = [.. InOrder(unusable.Except(_reported))];
            Report(unusable.Union(withdrawn.Tiered), topics);
        }

        if (added.Length > 0)
        {
            LogWithdrawn(added.Length, added[0]);
        }

        foreach (var id in added)
        {
            // Consumers that wait at a follower have to look for another replica.
            table.FindTopic(id.Topic, Guid.Empty)?.Find(id.Partition)?.WatchersOf(isFollower: false).OnChanged();
        }
    }

    /// <summary>If the disk has caught the metadata loop, this broker takes up no new leadership, even on its other disks.</summary>
    private IEnumerable<TopicPartition> NotLedYet(TopicsImage topics) =>
        from topic in topics.ById.Values
        from partition in topic.Partitions.Index()
        where partition.Item.Leader == brokerId && IsBehind(topic.Id, partition.Index, partition.Item.LeaderEpoch)
        select new TopicPartition(topic.Name, partition.Index);

    /// <summary>An offline replica may have records somewhere, so it must not be reported as having no log yet.</summary>
    private bool IsBehind(Guid topicId, int index, int leaderEpoch) =>
        table.FindReplica(topicId, index, out var replica) != ErrorCode.KafkaStorageError
        && (replica is null || replica.LeaderEpoch < leaderEpoch);

    /// <summary>A last ISR member that is doubted takes nothing over: the election may need this replica's log.</summary>
    private ImmutableHashSet<TopicPartition> WithOthersInSync(IEnumerable<TopicPartition> replicas, TopicsImage topics) =>
    [
        .. replicas.Where(id => topics.Partition(id.Topic, id.Partition) is { IsLastInSyncDoubted: false } state
            && state.Isr.Any(member => member != brokerId)),
    ];

    private void Report(ImmutableHashSet<TopicPartition> now, TopicsImage topics)
    {
        // Apache Kafka's controller needs some reports twice. It lets a lost replica back into the ISR, and elects one that has returned only at the next report.
        var before = _reported;
        _reported = now;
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
          where full.Contains(FullDisks.DirectoryOf(partition.Log)) && !disks.HasReserveFor(partition.Log)
              && (withdrawn.Unwritable.Contains(partition.Id) || (partition.Role.IsLeader ? partition.HasSuccessor : partition.AsFollower.HasRefusedRecords))
          select partition.Id;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This broker cannot write to {Count} of its replicas, such as {Example}, or has found them damaged, "
            + "and hands those partitions over to the other in-sync replicas for now. Earlier messages give the cause")]
    private partial void LogWithdrawn(int count, TopicPartition example);
}
