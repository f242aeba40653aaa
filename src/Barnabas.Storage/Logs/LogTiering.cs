using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Logs;

/// <summary>What uploads, remote reads and restarts from the remote store need of a log. Thread-safe.</summary>
internal sealed class LogTiering(LogState state, RemoteHistory history, LogRetention retention, LogTruncation truncation)
{
    /// <summary>The leader epochs from the log start on, which tell which remote segments belong to this replica.</summary>
    public EpochHistory History
    {
        get
        {
            history.Regain();
            return history.Known;
        }
    }

    /// <summary>The remote segments of the partition. Null if the log is not tiered, or they are not known.</summary>
    public RemoteLog? Remote => history.Remote;

    /// <summary>Continues a search by time that has covered the remote records below an offset. Returns OffsetMovedToTieredStorage if that leaves a gap.</summary>
    public TimestampOffset FindLocalTimestamp(long timestamp, long searchedUpTo)
    {
        history.Regain();
        TimestampOffset found = OffsetSearch.Answer(state, history, timestamp);
        bool hasGap = state.LocalStart > Math.Max(searchedUpTo, state.LogStartOffset);
        return hasGap ? TimestampOffset.None with { ErrorCode = ErrorCode.OffsetMovedToTieredStorage } : found;
    }

    /// <summary>
    /// Continues a search for the aborted transactions that affect [fetchOffset, upperBound), which has covered the remote markers below
    /// <paramref name="searchedUpTo"/>. Returns OffsetMovedToTieredStorage if the local segments begin after that.
    /// </summary>
    public ErrorCode CollectAbortedTransactions(long fetchOffset, long upperBound, long searchedUpTo, List<AbortedTransaction> aborted) =>
        LogReader.CollectAborted(state, fetchOffset, upperBound, searchedUpTo, aborted);

    /// <summary>Lists the segments on this disk. The last one is the active segment. May wait for the disk.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public IReadOnlyList<LocalSegment> LocalSegments() => SegmentLeases.List(state);

    /// <summary>Prepares the upload of a closed segment, on the disk's threads. Returns null if no closed segment begins at the offset.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public Task<SegmentLease?> LeaseAsync(long baseOffset) => state.Context.Threads.Run(() =>
    {
        history.Regain();
        return SegmentLeases.Take(state, baseOffset);
    });

    /// <summary>
    /// Drops all records, and continues after a remote segment, with the epochs and producers at its end. With a leader epoch, only while the log follows that
    /// leader, and without waiting for a sync.
    /// </summary>
    /// <exception cref="InvalidDataException">The end state is damaged. Nothing has changed.</exception>
    public ErrorCode RestartAfter(RemoteSegment segment, SegmentEndState endState, long logStart, int? leaderEpoch) =>
        truncation.Restart(RestartPoint.After(segment, endState, logStart), leaderEpoch);

    /// <summary>Like <see cref="RestartAfter"/>, for the copy of a log that is moved.</summary>
    public ErrorCode Restart(RestartPoint point) => truncation.Restart(point, leaderEpoch: null);

    /// <summary>Makes provisional settings final, without tiering, unless others have replaced them.</summary>
    public void End(LogConfig provisional)
    {
        lock (state.AppendLock)
        {
            if (ReferenceEquals(state.Config, provisional))
            {
                retention.Configure(provisional with { Tiering = null, IsProvisional = false });
            }
        }
    }
}
