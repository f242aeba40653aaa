namespace Barnabas.Metadata.Images;

/// <summary>
/// The point of the metadata log that an image represents: offset and leader epoch of its last record, and when that record was appended (ms).
/// </summary>
internal readonly record struct MetadataProvenance(long LastOffset, int LastEpoch, long LastTimestamp)
{
    public static MetadataProvenance Empty { get; } = new(-1, -1, -1);
}
