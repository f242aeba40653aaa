namespace Barnabas.Interop.Tests.Loads;

/// <summary>
/// The records of a load, numbered from 0. Record n goes to partition n mod P, so the record at offset o of partition p has to be p + o * P: another one there means
/// that something was lost, doubled or reordered. Thread-safe.
/// </summary>
internal sealed class SentRecords(int partitions)
{
    private readonly Lock _lock = new();
    private readonly long[] _sent = new long[partitions];
    private readonly long[] _acknowledged = new long[partitions];
    private volatile bool _mayRepeat;

    public int Partitions => partitions;

    /// <summary>Whether the producer has said that it sends records again as new ones. They must still all be there, and in order.</summary>
    public bool MayRepeat { get => _mayRepeat; set => _mayRepeat = value; }

    public long Sent => Sum(_sent);

    public long Acknowledged => Sum(_acknowledged);

    /// <summary>What went wrong, whoever noticed it.</summary>
    public Failures Failures { get; } = new();

    /// <summary>How many records each partition has been sent.</summary>
    public long[] Ends
    {
        get
        {
            lock (_lock)
            {
                return [.. _sent];
            }
        }
    }

    public long ValueAt(int partition, long offset) => partition + (offset * partitions);

    public (int Partition, long Value) Next()
    {
        lock (_lock)
        {
            int partition = (int)(_sent.Sum() % partitions);
            return (partition, ValueAt(partition, _sent[partition]++));
        }
    }

    /// <param name="partition">Whose producer reports.</param>
    /// <param name="offset">-1 if the broker only said that it has the record already.</param>
    /// <param name="value">Identifies the record, for a client whose reports may come out of order.</param>
    public void Acknowledge(int partition, long offset, long? value = null)
    {
        lock (_lock)
        {
            long reported = _acknowledged[partition]++;
            long expected = value / partitions ?? reported;
            if (offset != -1 && (MayRepeat ? offset < expected : offset != expected))
            {
                Failures.Add($"Record {expected} of partition {partition} was acknowledged at offset {offset}");
            }
        }
    }

    /// <summary>Whether each partition has acknowledged more than so many records.</summary>
    public bool IsBeyond(long[] marks)
    {
        lock (_lock)
        {
            return marks.Zip(_acknowledged).All(static pair => pair.Second > pair.First);
        }
    }

    private long Sum(long[] counts)
    {
        lock (_lock)
        {
            return counts.Sum();
        }
    }
}
