using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Journaling;
using Barnabas.Threading;

namespace Barnabas.Storage.Logs;

/// <summary>
/// The flushes of a log that a producer, a follower or a coordinator waits for. All callers share one flush until it
/// begins. That flush goes to the journal if it can, and otherwise to a thread that syncs the log. Thread-safe.
/// </summary>
internal sealed class FlushRequests(LogState state, LogFlusher flusher, DiskThreads threads)
{
    private readonly DiskActivity _disk = state.Context.Watch.Of(state.Directory);
    private readonly Lock _gate = new();
    private SharedFlush? _shared;

    /// <summary>Whether the shared flush waits for a flush of the log itself, after which the journal may take it.</summary>
    private bool _isHeld;

    /// <summary>How many flushes of the log itself are queued or running.</summary>
    private int _alone;

    public Task<ErrorCode> Join()
    {
        lock (_gate)
        {
            if (_shared is { } shared)
            {
                return shared.Join();
            }

            _shared = new SharedFlush(_disk, state.Context.Time);
            Task<ErrorCode> flushed = _shared.Join();
            Route(_shared);
            return flushed;
        }
    }

    /// <inheritdoc cref="IJournaledLog.BeginFlush"/>
    public void EndSharing(SharedFlush flush)
    {
        lock (_gate)
        {
            _shared = _shared == flush ? null : _shared;
        }
    }

    /// <inheritdoc cref="IJournaledLog.FlushAlone"/>
    public void FlushAlone(SharedFlush flush)
    {
        lock (_gate)
        {
            _alone++;
        }

        threads.Post(() => Run(flush));
    }

    /// <summary>Called under the gate.</summary>
    private void Route(SharedFlush flush)
    {
        _isHeld = _alone > 0;
        if (!_isHeld && flusher.Journaled?.TryQueue(flush) != true)
        {
            FlushAlone(flush);
        }
    }

    private void Run(SharedFlush flush)
    {
        ErrorCode result;
        try
        {
            result = Sync(flush);
        }
        catch (Exception failure)
        {
            flush.Fail(failure);
            return;
        }

        using var handOvers = HandOvers.Postpone();
        flush.Complete(result);
    }

    private ErrorCode Sync(SharedFlush flush)
    {
        using Lock.Scope syncing = state.SyncLock.EnterScope();
        EndSharing(flush);
        long began = _disk.FlushPace.Begin();
        try
        {
            return flusher.FlushRecords();
        }
        finally
        {
            _disk.FlushPace.End(began);
            lock (_gate)
            {
                _alone--;
                if (_isHeld)
                {
                    Route(_shared!);
                }
            }
        }
    }
}
