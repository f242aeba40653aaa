using Barnabas.Client.Consuming;

namespace Barnabas.Testing.Mocks;

/// <summary>
/// A partition of a <see cref="MockConsumer{TKey, TValue}"/> with its records and the consumer's position. Guarded by the consumer's lock.
/// </summary>
internal sealed class MockPartition<TKey, TValue>
{
    public List<ConsumerRecord<TKey, TValue>> Records { get; } = [];

    public long BeginningOffset { get; set; }

    public long EndOffset { get; set; }

    /// <summary>The position; null before the first poll and after the partition was revoked.</summary>
    public long? Position
    {
        get;
        set
        {
            field = value;
            LowestPosition = LowestPosition < value ? LowestPosition : value;
        }
    }

    /// <summary>The lowest position since the partition was assigned.</summary>
    public long? LowestPosition { get; private set; }

    public bool IsPaused { get; set; }

    public OffsetAndMetadata? Committed { get; set; }

    /// <summary>The offset that the application has stored for its next commit.</summary>
    public OffsetAndMetadata? Stored { get; set; }

    public void Seek(long offset)
    {
        if (Position is not null && Stored?.Offset > offset)
        {
            Stored = null;
        }

        Position = offset;
    }

    /// <summary>Moves to the beginning or the end.</summary>
    public void Reset(long offset)
    {
        if (Position is not null)
        {
            Stored = null;
        }

        Position = offset;
    }

    public void CommitStored() => Committed = Stored ?? Committed;

    public void CommitFirstPosition() => Committed ??= LowestPosition is { } first ? new OffsetAndMetadata(first) : null;

    public void Add(ConsumerRecord<TKey, TValue> record)
    {
        Records.Add(record);
        EndOffset = Math.Max(EndOffset, record.Offset + 1);
    }

    /// <summary>Returns up to this many records from the position on, and moves the position past them.</summary>
    public IEnumerable<ConsumerRecord<TKey, TValue>> Take(int max)
    {
        ConsumerRecord<TKey, TValue>[] taken = [.. Records.Where(record => record.Offset >= Position).OrderBy(static record => record.Offset).Take(max)];
        Position = taken.Length > 0 ? taken[^1].Offset + 1 : Position;
        return taken;
    }
}
