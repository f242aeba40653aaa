using Barnabas.Client.Clusters;
using Barnabas.Client.Producing.Accumulating;

namespace Barnabas.Client.Producing.Partitioning;

/// <summary>
/// The sticky partition: the one that currently receives a topic's records that may go to any partition. It gets about one batch's worth of bytes; then, at the
/// end of a batch, another partition is picked at random. If queues differ in length, partitions with shorter queues are more likely (KIP-794). Thread-safe;
/// takes a lock only to switch.
/// </summary>
internal sealed class StickyPartition(BatchTarget target, Random random)
{
    private const int PartitionShift = 32;
    private const long NoneYet = -1;

    private readonly Lock _gate = new();

    /// <summary>The partition in the upper 32 bits, and the bytes that it has received in the lower.</summary>
    private long _state = NoneYet;
    private volatile PartitionLoad? _load;

    /// <summary>The weights of the partitions; null if all are equally likely.</summary>
    public PartitionLoad? Load
    {
        get => _load;
        set => _load = value;
    }

    /// <summary>Whether a record has ever gone to the sticky partition. If all have keys, no weights are needed.</summary>
    public bool IsUsed => Volatile.Read(ref _state) != NoneYet;

    /// <summary>When the weights may be computed again. Owned by the producer's loop.</summary>
    public long NextLoadMs { get; set; } = long.MinValue;

    public int Current(TopicView topic)
    {
        long state = Volatile.Read(ref _state);
        int partition = (int)(state >> PartitionShift);
        return state != NoneYet && partition < topic.Partitions.Length ? partition : Move(state, topic);
    }

    public bool IsCurrent(int partition) => (int)(Volatile.Read(ref _state) >> PartitionShift) == partition;

    /// <summary>Counts the bytes that a partition received, and switches partitions if it has enough.</summary>
    public void OnAppended(int partition, int bytes, bool endsBatch, TopicView topic)
    {
        while (true)
        {
            long state = Volatile.Read(ref _state);
            if ((int)(state >> PartitionShift) != partition)
            {
                return;
            }

            long counted = state + bytes;
            if (Interlocked.CompareExchange(ref _state, counted, state) == state)
            {
                uint got = (uint)counted;
                int enough = Math.Max(target.Bytes, 1);
                if ((endsBatch && got >= enough) || got >= 2L * enough)
                {
                    Move(counted, topic);
                }

                return;
            }
        }
    }

    /// <summary>
    /// Called if the batch has no room for a record of this many bytes. Returns whether the record should go to another partition, because this one has
    /// received enough.
    /// </summary>
    public bool MovesOn(int partition, int bytes, TopicView topic)
    {
        long state = Volatile.Read(ref _state);
        if ((int)(state >> PartitionShift) == partition && (uint)state + (long)bytes >= target.Bytes)
        {
            Move(state, topic);
        }

        return !IsCurrent(partition);
    }

    private int Move(long from, TopicView topic)
    {
        lock (_gate)
        {
            if (Volatile.Read(ref _state) == from)
            {
                Volatile.Write(ref _state, (long)Choose(topic) << PartitionShift);
            }

            return (int)(Volatile.Read(ref _state) >> PartitionShift);
        }
    }

    private int Choose(TopicView topic)
    {
        // The weights may be older than the metadata.
        if (_load is { } load && load.Choose(random) is var loaded && loaded < topic.Partitions.Length && topic.Partitions[loaded].LeaderId >= 0)
        {
            return loaded;
        }

        int available = 0;
        foreach (PartitionView partition in topic.Partitions)
        {
            available += partition.LeaderId >= 0 ? 1 : 0;
        }

        if (available == 0)
        {
            return random.Next(topic.Partitions.Length);
        }

        int skip = random.Next(available);
        int index = 0;
        while (topic.Partitions[index].LeaderId < 0 || skip-- > 0)
        {
            index++;
        }

        return index;
    }
}
