namespace Barnabas.Protocol.Copying;

/// <summary>How current the copy of a topic is, by its partition that is furthest behind. Immutable.</summary>
/// <param name="Milliseconds">Since the copy was last complete or, before that, began. Null if a partition has no progress.</param>
/// <param name="IsFirstCopy">Whether a partition has never been complete.</param>
/// <param name="Hold">Why the first held partition is held, or null.</param>
internal sealed record MirrorAge(long? Milliseconds, bool IsFirstCopy, string? Hold)
{
    /// <summary>Takes the metadata that <see cref="MirrorProgress.Group"/> has committed for each partition, or null.</summary>
    public static MirrorAge Of(Guid topicId, IEnumerable<string?> metadata, long nowMs)
    {
        List<MirrorProgress?> partitions =
            [.. metadata.Select(MirrorProgress.Parse).Select(progress => progress?.TopicId == topicId ? progress : null)];
        long since = partitions.Select(static progress => progress?.SinceMs ?? 0).DefaultIfEmpty().Min();
        return new MirrorAge(
            since > 0 ? Math.Max(nowMs - since, 0) : null,
            partitions.Exists(static progress => progress is { WasComplete: false }),
            partitions.Select(static progress => progress?.Hold).FirstOrDefault(static hold => hold is not null));
    }
}
