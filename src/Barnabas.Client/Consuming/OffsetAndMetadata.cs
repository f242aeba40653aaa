namespace Barnabas.Client.Consuming;

/// <summary>A partition's committed offset, with optional text from the application. Immutable.</summary>
/// <param name="Offset">Offset of the next record to read: one more than the last record processed.</param>
/// <param name="Metadata">Text that is stored with the offset and returned with it.</param>
/// <param name="LeaderEpoch">Leader epoch of the last record processed, if known. It reveals a truncation of the log (KIP-320).</param>
public sealed record OffsetAndMetadata(long Offset, string Metadata = "", int? LeaderEpoch = null)
{
    /// <summary>The topic that was read up to this offset; empty if it is unknown. It is not part of the value.</summary>
    internal Guid TopicId { get; init; }

    public bool Equals(OffsetAndMetadata? other) =>
        other is not null && Offset == other.Offset && Metadata == other.Metadata && LeaderEpoch == other.LeaderEpoch;

    public override int GetHashCode() => HashCode.Combine(Offset, Metadata, LeaderEpoch);
}
