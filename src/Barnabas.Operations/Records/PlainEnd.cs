namespace Barnabas.Operations.Records;

/// <summary>
/// Counts the plain keys or values that follow a topic's last encoded one. Offsets order the records of a partition, and
/// timestamps those of different partitions. Owned by one thread.
/// </summary>
internal sealed class PlainEnd
{
    private readonly Dictionary<int, List<Part>> _partitions = [];

    /// <summary>A lower bound, unless each partition was read until <see cref="IsKnown"/>, or to its start.</summary>
    public int Count
    {
        get
        {
            Dictionary<int, Part?> lastEncoded = _partitions.ToDictionary(
                static one => one.Key, static one => one.Value.Where(static part => part.IsEncoded).MaxBy(static part => part.Offset));
            long newest = lastEncoded.Values.Max(static part => part?.Timestamp) ?? long.MinValue;
            return _partitions.Sum(one => one.Value.Count(part => Follows(part, lastEncoded[one.Key])));

            bool Follows(Part part, Part? own) =>
                part.Offset > (own?.Offset ?? -1) && (own?.Timestamp == newest || part.Timestamp >= newest);
        }
    }

    public void Add(int partition, long offset, long timestamp, bool isEncoded)
    {
        _partitions.TryAdd(partition, []);
        _partitions[partition].Add(new Part(offset, timestamp, isEncoded));
    }

    /// <summary>Whether the partition's older records no longer matter, if all from some offset to its end have been added.</summary>
    public bool IsKnown(int partition) => _partitions.TryGetValue(partition, out List<Part>? parts)
        && (parts.Count >= FormatTally.Odds || parts.Exists(static part => part.IsEncoded));

    private sealed record Part(long Offset, long Timestamp, bool IsEncoded);
}
