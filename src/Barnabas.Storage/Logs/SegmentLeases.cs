using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Logs;

/// <summary>Describes the segments of a log for uploads and moves. Stateless; for threads that may wait for the disk.</summary>
internal static class SegmentLeases
{
    /// <inheritdoc cref="LogTiering.LocalSegments"/>
    public static LocalSegment[] List(LogState state) => Guarded(state, () =>
    {
        SegmentSet segments = state.Segments;
        var listed = new LocalSegment[segments.Count];
        for (int i = 0; i < listed.Length; i++)
        {
            LogSegment segment = segments[i];
            long next = i + 1 < segments.Count ? segments[i + 1].BaseOffset : state.LogEndOffset;
            listed[i] = new LocalSegment(segment.BaseOffset, next, segment.Size, segment.LargestTimestamp)
            {
                ArrivedMs = Math.Max(0, state.Arrivals.ForRetention.TimeBelow(next)),
            };
        }

        return listed;
    });

    /// <inheritdoc cref="LogTiering.LeaseAsync"/>
    public static SegmentLease? Take(LogState state, long baseOffset) => Guarded(state, () =>
    {
        SegmentSet segments;
        LeasedRecords records;
        EpochEntry[] epochs;
        int index;
        lock (state.AppendLock)
        {
            segments = state.Segments;
            index = segments.Floor(baseOffset);
            if (state.IsFailed || index < 0 || index + 1 == segments.Count || segments[index].BaseOffset != baseOffset
                || !segments[index].Log.TryAcquire(out IDiskFile file))
            {
                return null;
            }

            records = new LeasedRecords(state, segments[index], file);
            epochs = state.Epochs.Below(segments[index + 1].BaseOffset).ToArray();
        }

        SegmentLease? lease = null;
        try
        {
            SegmentLease? described = Describe(state, segments, index, records, epochs);
            lease = !records.IsOutdated && IsStillOpen(state, segments[index]) ? described : null;
            return lease;
        }
        finally
        {
            if (lease is null)
            {
                records.Dispose();
            }
        }
    });

    /// <summary>Returns the state of a log at its local start, or null if that has moved meanwhile.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static RestartPoint? AtLocalStart(LogState state) => Guarded(state, () =>
    {
        LogExtent extent;
        EpochEntry[] epochs;
        int truncations;
        lock (state.AppendLock)
        {
            extent = state.Extent;
            epochs = state.Epochs.Below(extent.LocalStart).ToArray();
            truncations = state.Truncations;
            if (state.Notes.Announcement is not null)
            {
                // The snapshot may not be written yet.
                return null;
            }
        }

        List<ProducerStateEntry> producers = state.Snapshots.Read(extent.LocalStart) ?? [];
        bool isUnchanged = state.LocalStart == extent.LocalStart && state.Truncations == truncations;
        return isUnchanged ? new RestartPoint(extent.Start, extent.LocalStart, epochs, producers) : null;
    });

    private static SegmentLease? Describe(LogState state, SegmentSet segments, int index, LeasedRecords records, EpochEntry[] epochs)
    {
        if (ProducersAfter(state, segments, index) is not { } producers)
        {
            return null;
        }

        LogSegment segment = segments[index];
        int first = Math.Max(Array.FindLastIndex(epochs, entry => entry.StartOffset <= segment.BaseOffset), 0);
        return new SegmentLease(records)
        {
            StartOffset = segment.BaseOffset,
            EndOffset = segments[index + 1].BaseOffset - 1,
            Epochs = [.. epochs[first..].Select(entry => entry with { StartOffset = Math.Max(entry.StartOffset, segment.BaseOffset) })],

            // Remote segments expire by this time. Searches take it only as an upper bound.
            MaxTimestampMs = Math.Max(segment.LargestTimestamp, state.Arrivals.ForRetention.TimeBelow(segments[index + 1].BaseOffset)),
            Files = new SegmentFiles
            {
                Log = records,
                OffsetIndex = segment.OffsetIndex.ToBytes(),
                TimeIndex = segment.TimeIndex.ToBytes(),
                TransactionIndex = segment.TransactionIndex.ToBytes(),
                EndState = new SegmentEndState(producers, CheckpointFile.FormatEpochs(epochs)),
            },
        };
    }

    /// <summary>Returns the snapshot at the end of a segment. Replays batches if it is missing. Returns null if one of their segments is gone.</summary>
    private static byte[]? ProducersAfter(LogState state, SegmentSet segments, int index)
    {
        int from = index + 1;
        List<ProducerStateEntry>? entries;
        while ((entries = state.Snapshots.Read(segments[from].BaseOffset)) is null && from > 0)
        {
            from--;
        }

        var producers = new ProducerStateManager(new ProducerCounts(state.Context.Batches.Memory));
        producers.Load(entries ?? [], segments[from].BaseOffset);
        try
        {
            ProducerRestoration.Replay(producers, segments.All, segments[index + 1].BaseOffset);
        }
        catch (ObjectDisposedException)
        {
            return null;
        }

        // The snapshot of a segment that retention has just removed only seems to be missing.
        return entries is not null || segments.First == state.Segments.First ? producers.Snapshot() : null;
    }

    /// <summary>The indexes of a segment that was closed in the meantime look empty.</summary>
    private static bool IsStillOpen(LogState state, LogSegment segment) =>
        !state.IsClosed && !state.IsFailed && state.Segments is var segments && segments.Floor(segment.BaseOffset) is >= 0 and int index
        && segments[index] == segment;

    private static T Guarded<T>(LogState state, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (IOException failure)
        {
            state.Fail(failure);
            throw;
        }
    }
}
