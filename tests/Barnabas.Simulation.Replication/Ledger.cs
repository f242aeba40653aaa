using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Storage;

namespace Barnabas.Simulation.Replication;

/// <summary>Compares the brokers and clients of a partition with everything that was ever committed in it. They have to agree with that, whatever happens.</summary>
internal sealed class Ledger(int partition, SimulatedCluster cluster)
{
    /// <summary>By process, because two may have the same broker id.</summary>
    private readonly Dictionary<SimulatedBroker, Replica> _replicas = [];

    public CommittedLog Committed { get; } = new(cluster.Settings.TombstonesExpire);

    public int End => Committed.End;

    private bool IsCompacted => cluster.Settings.Has(Situations.Compaction);

    /// <summary>Looks at a replica after its broker has done something.</summary>
    public void Observe(SimulatedBroker broker, Partition real)
    {
        var replica = ReplicaOf(broker);
        int before = replica.End;
        replica.Update(real.Log);
        if (replica.End < before)
        {
            broker.Trace("truncates", partition, replica.End);
        }

        int highWatermark = (int)real.HighWatermark;
        if (real.Role.IsLeader)
        {
            Commit(broker, replica, highWatermark);
        }

        if (highWatermark > End)
        {
            throw Broken($"broker {broker.Id} takes offset {highWatermark - 1} for committed, but only {End} records are");
        }

        int agreed = replica.AgreesWith(Committed, IsCompacted);
        if (agreed < highWatermark)
        {
            CheckRevived(broker.Id, replica, agreed);
            throw Broken($"broker {broker.Id} has another record at offset {agreed} than was committed there");
        }

        CheckStableOffset(broker, replica, real);
        if (agreed == End && !HasSecretlyLost(replica, broker.Id))
        {
            replica.LostIn = Replica.Complete;
        }
    }

    /// <summary>Every broker that may be elected has everything that was committed.</summary>
    public void CheckMembers(PartitionRegistration registered)
    {
        foreach (int member in registered.Isr)
        {
            CheckMember(member, "ISR");
        }

        foreach (int member in registered.EligibleLeaderReplicas)
        {
            CheckMember(member, "ELR");
        }
    }

    /// <summary>A producer with acks=all was told that its records are safe.</summary>
    public void OnAcknowledged(long baseOffset, long firstValue, int count)
    {
        for (int i = 0; i < count; i++)
        {
            int offset = Committed.OffsetOf(firstValue + i);
            if (offset < 0)
            {
                throw Broken($"record {firstValue + i} was acknowledged, but is not committed");
            }

            if (baseOffset >= 0 && offset != baseOffset + i)
            {
                throw Broken($"record {firstValue + i} was acknowledged at offset {baseOffset + i}, but is at {offset}");
            }
        }
    }

    /// <summary>A consumer has passed an offset, with or without a record.</summary>
    public void OnConsumed(long offset, LogEntry entry)
    {
        if (entry.HasRecord && (offset >= End || Committed[(int)offset] != entry))
        {
            throw Broken($"a consumer got record {entry.Value} at offset {offset}, where it was not committed");
        }

        if (!entry.HasRecord && (offset >= End || !IsCompacted || !(Committed.IsObsolete((int)offset) || Committed.MayExpire((int)offset))))
        {
            throw Broken($"a consumer got no record at offset {offset}");
        }
    }

    /// <summary>A read_committed consumer has delivered a record, or dropped it because the broker listed its transaction as aborted.</summary>
    public void OnDecided(long value, bool isDelivered)
    {
        if (Committed.TransactionOf(value) is { } transaction && transaction.IsCommit != isDelivered)
        {
            string state = transaction.IsCommit switch { null => "open", true => "committed", false => "aborted" };
            throw Broken($"a read_committed consumer {(isDelivered ? "delivered" : "dropped")} record {value}, whose transaction is {state}");
        }
    }

    /// <summary>A consumer was told that everything below an offset is committed.</summary>
    public void OnHighWatermark(long offset)
    {
        if (offset > End)
        {
            throw Broken($"a consumer was told of the high watermark {offset}, but only {End} records are committed");
        }
    }

    /// <summary>Returns where the log of a broker may end after its power has failed.</summary>
    public int EndAfterPowerCut(SimulatedBroker broker, long recoveryPoint, Random random)
    {
        // A log that was flushed by a clean stop may not have been observed since.
        var replica = ReplicaOf(broker);
        int end = random.Next(Math.Clamp((int)recoveryPoint, replica.Flushed, replica.End), replica.End + 1);
        while (end < replica.End && end > 0 && end > replica.Start && !replica[end - 1].IsLastOfBatch)
        {
            end++;
        }

        return end;
    }

    /// <summary>The power of a broker has failed, and its log has nothing from an offset on.</summary>
    public void OnLoss(SimulatedBroker broker, int end)
    {
        var replica = ReplicaOf(broker);
        if (end < replica.End)
        {
            replica.LastLoss = (EpochOf(broker.Id), replica.End);
            replica.Truncate(end);
            broker.Trace("has lost records", partition, end);
            replica.LostIn = EpochOf(broker.Id);
        }
    }

    public void OnEmptyDisk(SimulatedBroker broker) => _replicas[broker] = new(broker.Id) { LostIn = EpochOf(broker.Id) };

    /// <summary>A new process has a copy of the disk of another.</summary>
    public void OnCopiedDisk(SimulatedBroker original, SimulatedBroker successor)
    {
        var copy = _replicas[successor] = ReplicaOf(original).Copy();
        copy.LostIn = ReplicaOf(original).LostIn;
    }

    public void OnCompacted(SimulatedBroker broker, PartitionLog real) => ReplicaOf(broker).OnCompacted(real);

    /// <summary>A broker has deleted a log that it was told to give up. Nobody may count on that log any more.</summary>
    public void OnDeleted(SimulatedBroker broker) => _replicas.Remove(broker);

    /// <inheritdoc cref="Replica.HasBytes"/>
    public bool HasBytes(SimulatedBroker broker, long from, long end, int bytes) => ReplicaOf(broker).HasBytes(from, end, bytes);

    /// <summary>Whether every member of the ISR has compacted its log up to an offset.</summary>
    public bool IsCompactedInIsr(long offset) => cluster.Registered(partition).Isr.All(member => ReplicaOf(member).CleanedUpTo >= offset);

    /// <summary>Whether the broker has lost records, and has not caught up since.</summary>
    public bool HasLost(int broker) => ReplicaOf(broker).LostIn != Replica.Complete;

    /// <summary>Whether the broker has lost records, and the controller does not know it yet, because the broker has not registered again.</summary>
    private bool HasSecretlyLost(Replica replica, int broker) => replica.LostIn != Replica.Complete && replica.LostIn == EpochOf(broker);

    private void Commit(SimulatedBroker broker, Replica replica, int highWatermark)
    {
        for (int offset = End; offset < highWatermark; offset++)
        {
            var entry = replica[offset];
            broker.Trace("commits", partition, offset);
            if (!entry.HasRecord)
            {
                throw Broken($"broker {broker.Id} commits offset {offset}, where it has no record");
            }

            if (cluster.Settings.FlushesEveryRecord && offset >= replica.Flushed)
            {
                throw Broken($"broker {broker.Id} commits offset {offset} before its own flush");
            }

            if (Committed.OffsetOf(entry.Value) is >= 0 and var earlier)
            {
                throw Broken($"record {entry.Value} is at two offsets, {earlier} and {offset}");
            }

            Committed.Add(entry);
            if (cluster.Registered(partition).Leader != broker.Id)
            {
                RenewLosses(offset);
            }
        }
    }

    /// <summary>A deposed leader may commit a record that a follower fetched and then lost. That follower has not caught up after all.</summary>
    private void RenewLosses(int offset)
    {
        foreach (var replica in _replicas.Values.Where(replica => replica.End <= offset && offset < replica.LastLoss.End))
        {
            replica.LostIn = replica.LastLoss.Epoch;
        }
    }

    private void CheckStableOffset(SimulatedBroker broker, Replica replica, Partition real)
    {
        long stable = real.Log.LastStableOffset;
        int decided = Committed.StableOffsetAt((int)real.HighWatermark);
        if (stable < replica.Stable)
        {
            throw Broken($"the last stable offset of broker {broker.Id} fell from {replica.Stable} to {stable}");
        }

        if (stable < decided)
        {
            throw Broken($"the last stable offset of broker {broker.Id} is {stable}, although every transaction below {decided} has ended");
        }

        replica.Stable = stable;
    }

    private void CheckRevived(int broker, Replica replica, int offset)
    {
        if (replica.RevivedWithout(offset, Committed) is { } revived)
        {
            throw Broken($"broker {broker} still has the record at offset {revived}, but not its tombstone or marker at {offset}");
        }
    }

    private void CheckMember(int member, string set)
    {
        var replica = ReplicaOf(member);
        int agreed = replica.AgreesWith(Committed, IsCompacted);
        if (agreed < End && !HasSecretlyLost(replica, member))
        {
            CheckRevived(member, replica, agreed);
            throw Broken($"broker {member} is in the {set}, but lacks the committed record at offset {agreed}");
        }

        if (cluster.Settings.FlushesEveryRecord && Math.Max(replica.Flushed, replica.Start) < End && !HasSecretlyLost(replica, member))
        {
            throw Broken($"broker {member} is in the {set}, but has not flushed the committed record at offset {replica.Flushed}");
        }
    }

    private long EpochOf(int broker) => cluster.Controller.Image.Cluster.Broker(broker)?.Epoch ?? -1;

    private Replica ReplicaOf(int broker) => ReplicaOf(cluster.Brokers[broker - 1]);

    private Replica ReplicaOf(SimulatedBroker broker)
    {
        if (!_replicas.TryGetValue(broker, out var replica))
        {
            _replicas[broker] = replica = new(broker.Id);
        }

        return replica;
    }

    private InvariantException Broken(string promise) => new($"partition {partition}: {promise}");
}
