namespace Barnabas.Simulation.Mirrors;

/// <summary>A record that a client wrote, and what became of it. Its copies are the same object.</summary>
/// <param name="serial">Unique. It is also the record's timestamp, by which a copy is recognized.</param>
/// <param name="offset">Where it was written.</param>
/// <param name="parent">The record before it in the log that it was written to.</param>
internal sealed class Entry(long serial, long offset, Entry? parent)
{
    public long Serial => serial;

    public long Offset => offset;

    public required byte Key { get; init; }

    public required bool IsTombstone { get; init; }

    public required long WrittenMs { get; init; }

    public bool IsCommitted { get; set; } = true;

    /// <summary>Whether a source has deleted it on purpose, so that its copy may go too.</summary>
    public bool HasExpired { get; set; }

    public bool IsSaved { get; set; }

    public bool IsCopied { get; set; }

    /// <summary>Whether compaction has removed this tombstone for its age, and with it the last trace of its key.</summary>
    public bool IsPurged { get; set; }

    /// <summary>When compaction first passed this tombstone.</summary>
    public long? CleanedMs { get; set; }

    private Entry? Parent => parent;

    /// <summary>This record and those before it, including the ones that have been removed since.</summary>
    public IEnumerable<Entry> History()
    {
        for (Entry? entry = this; entry is not null; entry = entry.Parent)
        {
            yield return entry;
        }
    }

    public bool Follows(Entry earlier) => History().FirstOrDefault(entry => entry.Offset <= earlier.Offset) == earlier;

    public override string ToString() => $"record {serial} at offset {offset}";
}
