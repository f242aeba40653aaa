using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Recovery;

/// <summary>Compares the replicas of a leaderless partition by their logs (decision 41). Pure.</summary>
/// <param name="image">The cluster.</param>
/// <param name="topic">The partition's topic.</param>
/// <param name="index">Its index.</param>
/// <param name="logOf">Returns what a broker has reported, or null if it has not.</param>
internal sealed class Candidates(MetadataImage image, TopicImage topic, int index, Func<int, ReplicaLog?> logOf)
{
    /// <summary>A cluster-wide setting with the leader epoch that the last recovery of the quorum has given every partition.</summary>
    public const string RecoveredEpochKey = "barnabas.recovered.leader.epoch";

    private readonly PartitionRegistration _partition = topic.Partitions[index];

    public string Name => $"{topic.Name}-{index}";

    /// <summary>The <see cref="Best"/> of all replicas.</summary>
    public int[] BestReplicas => field ??= [.. Best(_partition.Replicas)];

    private int LastLeader =>
        (_partition.LastKnownElr.IsEmpty ? _partition.Isr : _partition.LastKnownElr) is [var first, ..] ? first : PartitionRegistration.NoLeader;

    /// <summary>Whether others may have led since, by records of the metadata that are lost.</summary>
    private bool MayHaveSuccessors =>
        image.Configurations.Of(ConfigResource.ClusterDefault).TryGetValue(RecoveredEpochKey, out string? epoch) && epoch == $"{_partition.LeaderEpoch}";

    /// <summary>
    /// Whether the last leader has a new disk, and fewer logs are absent than a commit needs. Every committed record then
    /// reached one of the reported logs.
    /// </summary>
    public bool IsLastLeaderReplaced => logOf(LastLeader)?.End == ReplicaLog.Gone.End
        && !image.Features.UsesZooKeeper
        && !IsOnline(LastLeader)
        && _partition.Replicas.Count(replica => !HasLog(replica)) < EffectiveMinimum.Of(MinInSync, EffectiveMinimum.FactorOf(_partition));

    /// <summary>A value in a node's file does not count, because the last leader's may have been lower.</summary>
    private int MinInSync => int.TryParse(
        image.Configurations.OfTopic(topic.Name).GetValueOrDefault(DefaultReplicas.MinInSyncKey)
        ?? image.Configurations.Of(ConfigResource.ClusterDefault).GetValueOrDefault(DefaultReplicas.MinInSyncKey),
        out int replicas) ? replicas : DefaultReplicas.AssuredMinInSyncOf(_partition, image.Cluster);

    /// <summary>
    /// The replicas that may hold records which no reported log has. One whose disk has failed or whose broker was
    /// unregistered is given up, except for a last leader that may have been the only one with committed records.
    /// </summary>
    public IEnumerable<int> Missing => AreAllLogsKnown ? [] : _partition.Replicas.Where(IsAwaited);

    public bool IsAnyMissing => !HasAllLogs && !AreAllLogsKnown && _partition.Replicas.Any(IsAwaited);

    private bool HasAllLogs
    {
        get
        {
            foreach (int replica in _partition.Replicas)
            {
                if (!HasLog(replica))
                {
                    return false;
                }
            }

            return true;
        }
    }

    private bool AreAllLogsKnown =>
        HasLog(LastLeader) && (HasAllLogs || _partition.Replicas.All(replica => HasLog(replica) || IsCovered(replica)));

    /// <summary>Whether only a missing log directory or a forced election can give the partition a leader.</summary>
    public bool AreAllLost => BrokerToRestartOn(image.Cluster, _partition) is not null;

    /// <summary>The highest leader epoch in the reported logs, or a negative number if none has an epoch.</summary>
    public int LastEpoch
    {
        get
        {
            int highest = -1;
            foreach (int replica in _partition.Replicas)
            {
                highest = logOf(replica) is { IsReadable: true } log ? Math.Max(highest, log.LastEpoch) : highest;
            }

            return highest;
        }
    }

    public static string ForcedElection(string topic, int index) =>
        $"barnabas leader-election --bootstrap-server HOST:PORT --election-type unclean --topic {topic} --partition {index}";

    /// <summary>If every registered replica has lost its log directory, returns one of those brokers that is running.</summary>
    public static BrokerRegistration? BrokerToRestartOn(ClusterImage cluster, PartitionRegistration partition)
    {
        BrokerRegistration[] brokers = [.. partition.Replicas.Select(cluster.Broker).OfType<BrokerRegistration>()];
        return brokers.All(HasLostDirectory) ? brokers.FirstOrDefault(broker => cluster.IsActive(broker.Id)) : null;

        // LOST marks a replica that its broker has withdrawn, and whose records are still there.
        bool HasLostDirectory(BrokerRegistration broker) =>
            partition.DirectoryOf(broker.Id) is var directory && directory != KafkaUuid.LostDirectory && !broker.IsOnline(directory);
    }

    /// <summary>Whether the reports prove that no replica has a committed record that this replica lacks.</summary>
    public bool IsProvenBest(int replica) => AreAllLogsKnown && !MayHaveSuccessors && BestReplicas.Contains(replica);

    /// <inheritdoc cref="BrokerRegistration.HasAdmittedLoss"/>
    public bool HasAdmittedLoss(int replica) => image.Cluster.Broker(replica)?.HasAdmittedLoss(topic.Name, index) == true;

    /// <inheritdoc cref="BrokerRegistration.MayHaveLostRecords"/>
    public bool MayHaveLostRecords(int replica) => image.Cluster.Broker(replica)?.MayHaveLostRecords == true;

    public bool HasReported(int replica) => logOf(replica) is not null;

    public bool HasLog(int replica) => logOf(replica) is { IsReadable: true };

    /// <summary>
    /// Returns those of the replicas that have the best reported log: intact ones first, then those that know the latest
    /// deletion, and otherwise in the given order. Logs without epochs may differ unseen, so there the last leader is first.
    /// </summary>
    public IEnumerable<int> Best(IEnumerable<int> replicas)
    {
        (int Id, ReplicaLog Log)[] logs = [.. replicas.Where(HasLog).Select(replica => (replica, logOf(replica)!))];

        // The last leader had every committed record, and a crash cuts only its end. So a log that branches off from
        // it has no more of them, even if its epoch is later.
        if (!MayHaveSuccessors && Array.Find(logs, replica => replica.Id == LastLeader).Log is { } trunk)
        {
            logs = Array.FindAll(logs, replica => replica.Log.Covers(trunk));
        }

        ReplicaLog? best = logs.Select(static replica => replica.Log)
            .Where(log => !Array.Exists(logs, other => other.Log.End > log.End && other.Log.Covers(log)))
            .MaxBy(Rank);
        return from replica in logs
               where Rank(replica.Log) == Rank(best!)
               orderby replica.Log.IsDamaged,
                   replica.Log.DeletedBelow descending,
                   replica.Log is { LastEpoch: < 0, End: > 0 } && replica.Id != LastLeader
               select replica.Id;
    }

    /// <summary>Returns the reported deletion that takes the most records from a new leader, or null if it has missed none.</summary>
    public RecordDeletion? MissedBy(int leader)
    {
        if (logOf(leader) is not { IsReadable: true } log)
        {
            return null;
        }

        var missed = _partition.Replicas.Select(replica => logOf(replica)?.Deletion).OfType<RecordDeletion>()
            .Where(deletion => log.StartAfter(deletion) > log.DeletedBelow);
        return missed.MaxBy(log.StartAfter);
    }

    /// <summary>Says what each replica holds.</summary>
    public string DescribeLogs() => string.Join(", ", _partition.Replicas.Select(replica => $"broker {replica} {StateOf(replica)}"));

    /// <summary>Says for whom the partition waits and, if a replica could lead, how to go on without waiting.</summary>
    public IEnumerable<string> DescribeWait()
    {
        yield return $"the election waits for {Awaited()}: {DescribeLogs()}";
        if (_partition.Replicas.Any(MayLead))
        {
            yield return "to elect the best available log now, and give up any records that only the others have, run: "
                + ForcedElection(topic.Name, index);
        }
        else if (AreAllLost)
        {
            yield return $"if no such directory can return, give up the records, and run: {ForcedElection(topic.Name, index)}";
        }
    }

    private static (int Epoch, long End) Rank(ReplicaLog log) => (log.LastEpoch, log.End);

    private static string Names(string conjunction, IEnumerable<int> brokers) =>
        string.Join($" {conjunction} ", brokers.Select(static broker => $"broker {broker}"));

    public string Awaited()
    {
        if (AreAllLost)
        {
            return $"the missing log directory of {Names("or", _partition.Replicas)}";
        }

        if (!_partition.IsLastInSyncDoubted && _partition.Isr.Union(_partition.EligibleLeaderReplicas).ToArray() is [_, ..] complete)
        {
            return $"{Names("or", complete)}, which had every acknowledged record";
        }

        if (IsAnyMissing)
        {
            return $"{Names("and", Missing)}, which may have acknowledged records that the others lack";
        }

        return _partition.Replicas.Contains(LastLeader)
            ? $"{Names("or", BestReplicas)}, which has the best log"
            : "an operator, because the last leader is not among the replicas";
    }

    private bool IsAwaited(int replica) => !HasLog(replica) && !(replica == LastLeader ? IsLastLeaderReplaced : IsGivenUp(replica));

    private bool MayLead(int replica) => image.Cluster.IsActive(replica) && IsOnline(replica);

    private bool IsOnline(int replica) => image.Cluster.Broker(replica)!.IsOnline(_partition.DirectoryOf(replica));

    /// <summary>In ZooKeeper mode, every broker that is down is unregistered.</summary>
    private bool IsGivenUp(int replica) =>
        image.Cluster.Broker(replica) is null ? !HasAdmittedLoss(LastLeader) : HasReported(replica) && !IsOnline(replica);

    /// <summary>Whether an absent replica has nothing to add. Any other may have led since it left, so all must say so.</summary>
    private bool IsCovered(int replica) =>
        image.Cluster.Broker(replica) is { Fenced: true } absent
        && _partition.Replicas.Where(HasLog).All(other => logOf(other)!.Covered.Contains((replica, absent.Epoch)));

    private string StateOf(int replica) => logOf(replica) switch
    {
        null => image.Cluster.Broker(replica) is { Fenced: false } ? "has not reported its log" : "is down",
        { IsReadable: false } => "cannot read its log",
        { IsDamaged: true } log => $"ends at offset {log.End} and is damaged",
        { LastEpoch: < 0 } log => $"ends at offset {log.End}",
        var log => $"ends at offset {log.End} in leader epoch {log.LastEpoch}",
    };
}
