using Barnabas.Broker.Partitions;
using Barnabas.Memory;
using Barnabas.Storage;

namespace Barnabas.Broker.Producing;

/// <summary>
/// Counts the producers that the logs remember in the memory budget, because clients choose their producer ids. A log does
/// not know their users, so each topic has a share. Without room, a log takes no new producers. Thread-safe.
/// </summary>
internal sealed class ProducerMemory(PartitionTable partitions, MemoryBudget budget, TimeProvider time)
{
    /// <summary>A partition always takes this many, so that other state cannot stop a new topic from being used.</summary>
    public const int MinProducers = 16;

    private const long BytesPerProducer = 256;
    private static readonly TimeSpan RecountInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, MemoryLease> _topics = [];
    private long _countedAt = time.GetTimestamp();

    public void BeforeAppend(Partition partition)
    {
        PartitionLog log = partition.Log;
        if (log.ProducerCount == log.CountedProducers && log.NewProducerRefusal is null)
        {
            return;
        }

        lock (_gate)
        {
            RecountIfDue();
            MemoryLease lease = LeaseOf(partition.Id.Topic);
            int count = log.ProducerCount;
            lease.ForceGrow((count - log.CountedProducers) * BytesPerProducer);
            log.CountedProducers = count;
            bool hasRoom = count < MinProducers || budget.HasRoom(lease.Owner, lease.Use, BytesPerProducer);
            log.NewProducerRefusal = hasRoom ? null : log.NewProducerRefusal ?? budget.Refusal(lease.Owner, lease.Use, BytesPerProducer);
        }
    }

    public Task RefreshAsync()
    {
        lock (_gate)
        {
            RecountIfDue();
        }

        return Task.CompletedTask;
    }

    /// <summary>Finds the changes that no append here shows: loaded, replicated, expired and deleted producers.</summary>
    private void RecountIfDue()
    {
        if (time.GetElapsedTime(_countedAt) < RecountInterval)
        {
            return;
        }

        _countedAt = time.GetTimestamp();
        foreach (MemoryLease lease in _topics.Values)
        {
            lease.Dispose();
        }

        _topics.Clear();
        foreach (Partition partition in partitions.Topics.SelectMany(static topic => topic.Hosted))
        {
            int count = partition.Log.ProducerCount;
            partition.Log.CountedProducers = count;
            if (count > 0)
            {
                LeaseOf(partition.Id.Topic).ForceGrow(count * BytesPerProducer);
            }
        }
    }

    private MemoryLease LeaseOf(string topic)
    {
        if (!_topics.TryGetValue(topic, out MemoryLease? lease))
        {
            lease = budget.Open($"topic {topic}", MemoryUse.Producers);
            _topics[topic] = lease;
        }

        return lease;
    }
}
