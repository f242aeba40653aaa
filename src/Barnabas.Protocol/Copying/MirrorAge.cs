namespace Barnabas.Protocol.Copying;

/// <summary>How current the copy of a topic is, by its partition that is furthest behind. Immutable.</summary>
/// <param name="Milliseconds">Since records and group offsets were last complete, or the first copy began. Null if unknown.</param>
/// <param name="IsFirstCopy">Whether a partition has never been complete.</param>
/// <param name="Hold">Why the first held partition is held, or null.</param>
internal sealed record MirrorAge(long? Milliseconds, bool IsFirstCopy, string? Hold)
{
    /// <summary>Takes the metadata that <see cref="MirrorProgress.Group"/> has committed for each partition, or null.</summary>
    public static MirrorAge Of(Guid topicId, IEnumerable<string?> metadata, long nowMs) => Of(MirrorProgress.OfTopic(topicId, metadata), nowMs);

    public static MirrorAge Of(IReadOnlyList<MirrorProgress?> partitions, long nowMs)
    {
        bool isFirstCopy = partitions.Any(static progress => progress is { WasComplete: false });
        long since = partitions.Select(progress => (isFirstCopy ? progress?.SinceMs : progress?.CurrentMs) ?? 0).DefaultIfEmpty().Min();
        return new MirrorAge(
            since > 0 ? Math.Max(nowMs - since, 0) : null,
            isFirstCopy,
            partitions.Select(static progress => progress?.Hold).FirstOrDefault(static hold => hold is not null));
    }
}
