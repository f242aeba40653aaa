namespace Barnabas.Protocol.History;

/// <summary>What consumers can read of a partition. Null means unknown.</summary>
/// <param name="Start">The log start offset.</param>
/// <param name="Stable">The last stable offset. Read it after the end, or new records would look undecided.</param>
/// <param name="End">The high watermark.</param>
internal readonly record struct LogBounds(long? Start, long? Stable, long? End)
{
    /// <summary>The transaction at <see cref="Stable"/>, if it was looked up.</summary>
    public OpenTransaction? Transaction { get; init; }

    /// <summary>Whether transactions are known to have ended in this partition.</summary>
    public bool HasMarkers { get; init; }

    public bool HasOpenTransaction => Stable < End;

    /// <summary>Says what an open transaction holds back, or is null if none is open.</summary>
    public string? Hold => HasOpenTransaction
        ? $"held by {Transaction ?? new OpenTransaction()}: read_committed consumers stop at offset {Stable}"
        : null;
}
