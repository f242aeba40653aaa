namespace Barnabas.Interop.Tests.Loads;

/// <summary>How far a group has come, over all its members: a new one may repeat what was not committed, but nothing else, and skips nothing. Thread-safe.</summary>
internal sealed class GroupProgress(SentRecords records, string name)
{
    private readonly Lock _lock = new();
    private readonly long[] _read = new long[records.Partitions];
    private readonly long[] _distinct = new long[records.Partitions];
    private readonly long[] _committed = new long[records.Partitions];

    public string Name => name;

    public void Read(int partition, long offset, long value)
    {
        lock (_lock)
        {
            long number = value / records.Partitions;
            long expected = records.MayRepeat ? Math.Min(number, _distinct[partition]) : offset;
            if (value != records.ValueAt(partition, expected))
            {
                records.Failures.Add($"{name}: offset {offset} of partition {partition} has record {value} instead of {records.ValueAt(partition, expected)}");
            }
            else if (offset < _committed[partition] || offset > _read[partition])
            {
                records.Failures.Add($"{name}: offset {offset} of partition {partition} came after {_read[partition] - 1}, and {_committed[partition]} was committed");
            }

            _read[partition] = Math.Max(_read[partition], offset + 1);
            _distinct[partition] = Math.Max(_distinct[partition], number + 1);
        }
    }

    /// <summary>Called in the order of the acknowledgements. The last one counts: after a lost connection, librdkafka may repeat a commit behind a newer one.</summary>
    public void Commit(int partition, long offset)
    {
        lock (_lock)
        {
            _committed[partition] = offset;
        }
    }

    /// <summary>Whether the group has read this many different records of each partition.</summary>
    public bool HasReached(long[] ends)
    {
        lock (_lock)
        {
            return ends.Zip(_distinct).All(static pair => pair.Second >= pair.First);
        }
    }

    public override string ToString()
    {
        lock (_lock)
        {
            return $"{name} has read up to {string.Join(", ", _read)} and committed {string.Join(", ", _committed)}";
        }
    }
}
