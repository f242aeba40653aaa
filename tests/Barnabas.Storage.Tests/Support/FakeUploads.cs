using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tests.Support;

/// <summary>Tells a catalog about uploads that no store has seen.</summary>
internal static class FakeUploads
{
    public static RemoteSegment Add(RemoteCatalog catalog, Guid topicId, long start, long end, params EpochEntry[] epochs)
    {
        RemoteLog log = catalog.Find(topicId, 0)!;
        var segment = new RemoteSegment
        {
            Partition = new RemotePartition("topic", topicId, 0),
            Id = new Guid(log.Finished.Count + 1, 0, 0, new byte[8]),
            StartOffset = start,
            EndOffset = end - 1,
            Epochs = [.. epochs],
            SizeInBytes = 1,
            MaxTimestampMs = Batch.Time,
            EventTimestampMs = log.Finished.Count,
            State = RemoteSegmentState.CopyFinished,
        };
        catalog.Set(topicId, 0, log.With(before: null, segment));
        return segment;
    }
}
