namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>
/// Says in the metadata topic that a partition is about to be compacted, so that all its segments so far are
/// <see cref="RemoteSegment.IsOutdated"/>. To other software, the mark is an upload that was given up at once. Pure.
/// </summary>
internal static class CompactionMark
{
    private static ReadOnlySpan<byte> Tag => "barnabas:compacted"u8;

    /// <summary>Returns the states to record, in one batch. The mark borrows offsets and epochs, which Apache Kafka checks.</summary>
    public static RemoteSegment[] Like(RemoteSegment segment, Guid id)
    {
        RemoteSegment mark = segment with { Id = id, SizeInBytes = 0, CustomMetadata = null };
        return
        [
            mark with { State = RemoteSegmentState.CopyStarted, CustomMetadata = Tag.ToArray() },
            mark with { State = RemoteSegmentState.DeleteStarted },
            mark with { State = RemoteSegmentState.DeleteFinished },
        ];
    }

    public static bool Is(RemoteSegment segment) => Tag.SequenceEqual(segment.CustomMetadata);
}
