using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Threading;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// Makes the small flushes of many logs in one directory durable with one write and one sync: see docs/design/journal.md.
/// One round runs at a time, on the directory's flush threads. Any flush that a round cannot serve syncs its own log.
/// Thread-safe.
/// </summary>
internal sealed class Journal(string directory, LogSyncer syncer, SyncThreads threads, StorageContext context)
{
    private readonly JournalOptions _options = context.Journal;
    private readonly JournalFiles _files = new(directory, syncer, threads.Background, context);
    private readonly JournalDemand _demand = new(context.Journal);
    private readonly WritePace _pace = context.Watch.Of(directory).FlushPace;

    /// <summary>Guards the demand, the queue and <see cref="_isRunning"/>.</summary>
    private readonly Lock _gate = new();
    private readonly Queue<Flush> _queue = new();

    /// <summary>Held during a round, and taken before the append lock of a log.</summary>
    private readonly Lock _writing = new();
    private JournalRound? _round;
    private bool _isRunning;
    private bool _isClosed;

    /// <summary>Counts a small flush. Returns whether such flushes should go through the journal now.</summary>
    public bool Admits(IJournaledLog log)
    {
        long uptime = context.Uptime;
        lock (_gate)
        {
            _demand.Count(log, uptime);
            return _demand.IsHighAt(uptime) && _files.HasReady;
        }
    }

    /// <summary>Completes a flush with the next round, or else by the log's own syncs. Never waits.</summary>
    public void Add(IJournaledLog log, TaskCompletionSource<ErrorCode> done)
    {
        lock (_gate)
        {
            _queue.Enqueue(new Flush(log, done));
        }

        if (!FlushGathering.TryDefer(this))
        {
            StartRound();
        }
    }

    /// <summary>Does nothing if no flush is queued, or if a round is running, which starts the next itself.</summary>
    public void StartRound()
    {
        lock (_gate)
        {
            if (_isRunning || _queue.Count == 0)
            {
                return;
            }

            _isRunning = true;
        }

        threads.Flushes.Post(Run);
    }

    /// <summary>Has the files created or deleted as the demand changes, and repeats work that has failed. Call it about once a second.</summary>
    public void Tend()
    {
        // A thread that gathers flushes may hang on another disk, and other requests share those flushes.
        StartRound();

        long uptime = context.Uptime;
        bool isHigh, isOver;
        lock (_gate)
        {
            (isHigh, isOver) = (_demand.IsHighAt(uptime), _demand.IsOverAt(uptime));
        }

        if (isOver && _files.HasReady)
        {
            lock (_writing)
            {
                _files.GiveUp();
            }
        }

        _files.Tend(isHigh);
    }

    /// <summary>Waits for the work in progress, and closes the files without writing anything, as a crash would.</summary>
    public void Close()
    {
        lock (_writing)
        {
            _isClosed = true;
        }

        _files.Close();
    }

    /// <summary>Closes the journal, syncs the segments that still depend on it, and deletes its files.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Delete()
    {
        Close();
        _files.Delete();
    }

    /// <summary>The callers continue on this thread, so the next round begins on another one first.</summary>
    private void Run()
    {
        List<Flush> flushes = [];
        lock (_writing)
        {
            try
            {
                Serve(flushes);
            }
            catch (Exception failure)
            {
                // The flushes go on without the journal.
                StorageLog.TaskFailed(context.Logger, failure, $"A round of the journal of {directory}");
            }
        }

        lock (_gate)
        {
            _isRunning = false;
        }

        StartRound();
        foreach (Flush flush in flushes.Where(static flush => !flush.IsDurable))
        {
            flush.Log.FlushAlone(flush.Done);
        }

        using var handOvers = HandOvers.Postpone();
        foreach (Flush flush in flushes.Where(static flush => flush.IsDurable))
        {
            flush.Done.SetResult(ErrorCode.None);
        }
    }

    private void Serve(List<Flush> flushes)
    {
        JournalRound round = _round ??= new JournalRound(_options.BlockBytes);
        round.Clear();
        while (round.HasRoomFor(_options.MaxEntryBytes, _options.FileBytes) && Next() is { } flush)
        {
            flushes.Add(flush);
            flush.Log.BeginFlush(flush.Done);
            flush.Mark = _isClosed ? null : flush.Log.CopyTo(round);
        }

        if (round.IsEmpty || TryWrite(round, flushes))
        {
            flushes.ForEach(static flush => flush.IsDurable = flush.Mark is { } mark && flush.Log.TryAdvanceTo(mark));
        }
    }

    private Flush? Next()
    {
        lock (_gate)
        {
            return _queue.TryDequeue(out Flush? flush) ? flush : null;
        }
    }

    private bool TryWrite(JournalRound round, List<Flush> flushes)
    {
        if (_files.For(round) is not { } file)
        {
            return false;
        }

        foreach (Flush flush in flushes.Where(static flush => flush.Mark is not null))
        {
            file.Logs.TryAdd(flush.Log, true);
        }

        long began = _pace.Begin();
        try
        {
            file.Append(round);
            return true;
        }
        catch (IOException failure)
        {
            // On a file system that copies on write, even an overwrite can lack room.
            _files.Report(failure);
            _files.Retire();
            return false;
        }
        finally
        {
            _pace.End(began);
        }
    }

    private sealed class Flush(IJournaledLog log, TaskCompletionSource<ErrorCode> done)
    {
        public IJournaledLog Log => log;

        public TaskCompletionSource<ErrorCode> Done => done;

        public JournalMark? Mark { get; set; }

        public bool IsDurable { get; set; }
    }
}
