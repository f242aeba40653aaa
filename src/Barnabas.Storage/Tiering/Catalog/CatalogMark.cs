using Barnabas.Storage.Checkpoints;

namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>
/// A fact in the metadata topic for which Apache Kafka has no record. To other software, a mark is an upload that was given
/// up at once. Its states are recorded in one batch. It borrows offsets and epochs, which Apache Kafka checks. Pure.
/// </summary>
internal static class CatalogMark
{
    private static ReadOnlySpan<byte> Compacted => "barnabas:compacted"u8;

    private static ReadOnlySpan<byte> Missing => "barnabas:missing:"u8;

    private static ReadOnlySpan<byte> Store => "barnabas:store"u8;

    /// <summary>The segment's partition is about to be compacted, so all its segments so far are outdated.</summary>
    public static RemoteSegment[] OfCompaction(RemoteSegment segment, Guid id) => States(segment, id, [.. Compacted]);

    /// <summary>The store has lost an object of the segment, so that one is outdated.</summary>
    public static RemoteSegment[] OfLoss(RemoteSegment segment, Guid id) =>
        States(segment, id, [.. Missing, .. segment.Id.ToByteArray()]);

    /// <summary>The cluster's store has this id. The first such mark counts.</summary>
    public static RemoteSegment[] OfStore(RemotePartition partition, Guid storeId)
    {
        var empty = new RemoteSegment
        {
            Partition = partition,
            Id = storeId,
            StartOffset = 0,
            EndOffset = 0,
            Epochs = [new EpochEntry(0, 0)],
            SizeInBytes = 0,
            MaxTimestampMs = 0,
        };
        return States(empty, storeId, [.. Store]);
    }

    public static bool IsOfCompaction(RemoteSegment mark) => Compacted.SequenceEqual(mark.CustomMetadata);

    public static bool IsOfStore(RemoteSegment mark) => Store.SequenceEqual(mark.CustomMetadata);

    /// <summary>Returns null unless this is the mark of a loss.</summary>
    public static Guid? LostSegment(RemoteSegment mark) =>
        mark.CustomMetadata is { } tag && tag.Length == Missing.Length + 16 && tag.AsSpan().StartsWith(Missing)
            ? new Guid(tag.AsSpan(Missing.Length))
            : null;

    private static RemoteSegment[] States(RemoteSegment like, Guid id, byte[] tag)
    {
        RemoteSegment mark = like with { Id = id, SizeInBytes = 0, CustomMetadata = null };
        return
        [
            mark with { State = RemoteSegmentState.CopyStarted, CustomMetadata = tag },
            mark with { State = RemoteSegmentState.DeleteStarted },
            mark with { State = RemoteSegmentState.DeleteFinished },
        ];
    }
}
