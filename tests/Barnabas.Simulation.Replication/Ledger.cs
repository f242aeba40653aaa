using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Storage;

namespace Barnabas.Simulation.Replication;

/// <summary>Everything that was ever committed in a partition. Every broker and client has to agree with it, whatever happens.</summary>
internal sealed class Ledger(int partition, SimulatedCluster cluster)
{
    private readonly List<LogEntry> _committed = [];
    private readonly Dictionary<long, int> _offsets = [];
    private readonly SortedDictionary<int, Replica> _replicas = [];

    public int End => _committed.Count;

    /// <summary>Looks at a replica after its broker has done something.</summary>
    public void Observe(SimulatedBroker broker, Partition real)
    {
        var replica = ReplicaOf(broker.Id);
        int before = replica.End;
        replica.Update(real.Log, broker.Life);
        if (replica.End < before)
        {
            cluster.Trace.Add(broker.Id, "truncates", partition, replica.End);
        }

        int highWatermark = (int)real.HighWatermark;
        if (real.Role.IsLeader)
        {
            Commit(broker, replica, highWatermark);
        }

        Require(highWatermark <= End, $"broker {broker.Id} takes offset {highWatermark - 1} for committed, but only {End} records are");
        int agreed = replica.AgreesWith(_committed);
        Require(agreed >= highWatermark, $"broker {broker.Id} has another record at offset {agreed} than was committed there");
        if (agreed == End && !HasSecretlyLost(broker.Id))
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
            Require(_offsets.TryGetValue(firstValue + i, out int offset), $"record {firstValue + i} was acknowledged, but is not committed");
            Require(baseOffset < 0 || offset == baseOffset + i, $"record {firstValue + i} was acknowledged at offset {baseOffset + i}, but is at {offset}");
        }
    }

    /// <summary>A consumer has read a record.</summary>
    public void OnConsumed(long offset, LogEntry entry) =>
        Require(offset < End && _committed[(int)offset] == entry, $"a consumer got record {entry.Value} at offset {offset}, where it was not committed");

    /// <summary>A consumer was told that everything below an offset is committed.</summary>
    public void OnHighWatermark(long offset) => Require(offset <= End, $"a consumer was told of the high watermark {offset}, but only {End} records are committed");

    /// <summary>Where a record was committed, or -1.</summary>
    public int OffsetOf(long value) => _offsets.GetValueOrDefault(value, -1);

    public int EndOf(int broker) => ReplicaOf(broker).End;

    /// <summary>Returns where the log of a broker may end after its power has failed.</summary>
    public long EndAfterPowerCut(int broker, Random random)
    {
        var replica = ReplicaOf(broker);
        int end = random.Next(replica.Flushed, replica.End + 1);
        while (end < replica.End && end > 0 && end > replica.Start && !replica[end - 1].IsLastOfBatch)
        {
            end++;
        }

        return end;
    }

    public void OnLoss(SimulatedBroker broker, PartitionLog real)
    {
        var replica = ReplicaOf(broker.Id);
        int end = replica.End;
        replica.Update(real, broker.Life);
        if (replica.End < end)
        {
            cluster.Trace.Add(broker.Id, "has lost records", partition, replica.End);
            replica.LostIn = EpochOf(broker.Id);
        }
    }

    public void OnEmptyDisk(SimulatedBroker broker)
    {
        var replica = ReplicaOf(broker.Id);
        replica.Clear();
        replica.LostIn = EpochOf(broker.Id);
    }

    /// <summary>A broker has deleted a log that it was told to give up. Nobody may count on that log any more.</summary>
    public void OnDeleted(SimulatedBroker broker) => _replicas.Remove(broker.Id);

    /// <summary>Whether the broker has lost records, and has not caught up since.</summary>
    public bool HasLost(int broker) => ReplicaOf(broker).LostIn != Replica.Complete;

    /// <summary>Whether the broker has lost records, and the controller does not know it yet, because the broker has not registered again.</summary>
    private bool HasSecretlyLost(int broker) => HasLost(broker) && ReplicaOf(broker).LostIn == EpochOf(broker);

    private void Commit(SimulatedBroker broker, Replica replica, int highWatermark)
    {
        for (int offset = End; offset < highWatermark; offset++)
        {
            var entry = replica[offset];
            cluster.Trace.Add(broker.Id, "commits", partition, offset);
            _committed.Add(entry);
            Require(_offsets.TryAdd(entry.Value, offset), $"record {entry.Value} is at two offsets, {_offsets[entry.Value]} and {offset}");
        }
    }

    private void CheckMember(int member, string set)
    {
        int agreed = ReplicaOf(member).AgreesWith(_committed);
        Require(agreed == End || HasSecretlyLost(member), $"broker {member} is in the {set}, but lacks the committed record at offset {agreed}");
    }

    private long EpochOf(int broker) => cluster.Controller.Image.Cluster.Broker(broker)?.Epoch ?? -1;

    private Replica ReplicaOf(int broker)
    {
        if (!_replicas.TryGetValue(broker, out var replica))
        {
            _replicas[broker] = replica = new();
        }

        return replica;
    }

    private void Require(bool condition, string otherwise)
    {
        if (!condition)
        {
            throw new InvariantException($"partition {partition}: {otherwise}");
        }
    }
}
