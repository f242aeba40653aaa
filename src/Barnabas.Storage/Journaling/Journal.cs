using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Threading;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// Makes the small flushes of all logs in one directory durable with one write and one sync: see docs/design/journal.md.
/// Rounds are written one at a time, may overlap in their syncs, and end in order. Any flush that a round cannot serve
/// syncs its own log. Thread-safe.
/// </summary>
internal sealed class Journal
{
    private readonly string _directory;
    private readonly StorageContext _context;
    private readonly JournalOptions _options;
    private readonly DiskThreads _threads;
    private readonly JournalFiles _files;
    private readonly WritePace _pace;
    private readonly SyncSpeed _speed;
    private readonly Action _run;

    /// <summary>Guards the two queues, the overlap and <see cref="_isWriting"/>.</summary>
    private readonly Lock _gate = new();
    private readonly Queue<Flush> _queue = new();
    private readonly Queue<Round> _running = new();
    private readonly RoundOverlap _overlap;

    /// <summary>Whether a round has been started and has not been written yet.</summary>
    private bool _isWriting;

    /// <summary>Held while a round is filled and written, and taken before the append lock of a log.</summary>
    private readonly Lock _writing = new();
    private JournalRound? _buffer;
    private bool _isClosed;

    /// <summary>Held while rounds end, and taken before the append lock of a log.</summary>
    private readonly Lock _ending = new();

    /// <param name="directory">Path of the log directory.</param>
    /// <param name="syncer">The syncer of that directory.</param>
    /// <param name="threads">The threads of that directory.</param>
    /// <param name="raiseGuard">Makes other software refuse the directory. Called before the first file is created.</param>
    /// <param name="context">The storage's services.</param>
    public Journal(string directory, LogSyncer syncer, SyncThreads threads, Action raiseGuard, StorageContext context)
    {
        _directory = directory;
        _context = context;
        _options = context.Journal;
        _threads = threads.Rounds;
        _files = new JournalFiles(directory, syncer, threads, raiseGuard, context);
        _pace = context.Watch.Of(directory).FlushPace;
        _speed = context.Watch.Of(directory).Speed;
        _overlap = new RoundOverlap(_options.MinOverlap);
        _run = Run;
    }

    /// <summary>Whether the directory has a journal, so that its logs should prepare for using it.</summary>
    public bool IsOn => _options.IsOn && _files.Exist;

    /// <summary>Whether small flushes should be queued now.</summary>
    public bool HasRoom => _options.IsOn && _files.HaveRoom;

    /// <inheritdoc cref="JournalFiles.HaveEntriesOf"/>
    public bool HasEntriesOf(Guid id) => _files.HaveEntriesOf(id);

    /// <inheritdoc cref="JournalFiles.EraseSoon"/>
    public void EraseSoon(Func<JournalFile, bool> isMeant) => _files.EraseSoon(isMeant);

    /// <summary>Completes a flush with the next round, or else by the log's own syncs. Never waits.</summary>
    public void Add(IJournaledLog log, SharedFlush flush)
    {
        lock (_gate)
        {
            _queue.Enqueue(new Flush(log, flush));
        }

        if (!FlushGathering.TryDefer(this))
        {
            StartRound();
        }
    }

    /// <summary>Does nothing if no flush is queued, or if a running round will start the next.</summary>
    public void StartRound()
    {
        lock (_gate)
        {
            if (_isWriting || _queue.Count == 0 || _running.Count >= _overlap.Limit)
            {
                return;
            }

            _isWriting = true;
        }

        _threads.Post(_run);
    }

    /// <summary>Has the files created in the background. Call it when the last run's journal is gone.</summary>
    /// <param name="logs">How many logs of the directory have records.</param>
    public void Start(int logs)
    {
        _files.Expect(logs);
        Tend();
    }

    /// <summary>Has missing files created and old records erased, and repeats work that has failed. Call it about once a second.</summary>
    public void Tend()
    {
        if (_options.IsOn)
        {
            // A thread that gathers flushes may hang on another disk, and other requests share those flushes.
            StartRound();
            _files.Tend();
        }
    }

    /// <summary>Waits for the work in progress, and closes the files without writing anything, as a crash would.</summary>
    public void Close()
    {
        Round[] running;
        lock (_writing)
        {
            _isClosed = true;
            lock (_gate)
            {
                running = [.. _running];
            }
        }

        Array.ForEach(running, static round => round.UsingFile.EnterScope().Dispose());
        _files.Close();
    }

    /// <summary>Closes the journal, syncs the segments that still depend on it, and deletes its files.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Delete()
    {
        Close();
        _files.Delete();
    }

    private void Run()
    {
        var round = new Round();
        Try(round, static (journal, _) => journal._files.AwaitFirst());
        lock (round.UsingFile)
        {
            lock (_writing)
            {
                Try(round, static (journal, round) => journal.Write(round));
                lock (_gate)
                {
                    round.HasOverlapped = _running.Count > 0;
                    _running.Enqueue(round);
                    _isWriting = false;
                }
            }

            StartRound();
            round.Refused.ForEach(static flush => flush.Log.FlushAlone(flush.Callers));
            Try(round, static (journal, round) => journal.Sync(round));
        }

        List<Round> ended = EndInOrder(round);

        // The callers continue on this thread, so the next round begins on another one first.
        StartRound();
        using var handOvers = HandOvers.Postpone();
        ended.ForEach(Complete);
    }

    /// <summary>After any failure, the round's flushes go on without the journal.</summary>
    private void Try(Round round, Action<Journal, Round> step)
    {
        try
        {
            step(this, round);
        }
        catch (Exception failure)
        {
            round.HasFailed = true;
            if (round.File is { } file)
            {
                _files.OnWritten(file, takesMore: false);
            }

            if (failure is IOException ofDisk)
            {
                // On a file system that copies on write, even an overwrite can lack room.
                _files.Report(ofDisk);
            }
            else
            {
                StorageLog.TaskFailed(_context.Logger, failure, $"A round of the journal of {_directory}");
            }
        }
    }

    private void Write(Round round)
    {
        JournalRound buffer = _buffer ??= new JournalRound(_options.BlockBytes);
        buffer.Clear();
        JournalFile? file = round.File = _isClosed ? null : _files.BeginRound();
        while ((file is null || buffer.HasRoomFor(_options.MaxEntryBytes, file.FreeBytes)) && Next() is { } flush)
        {
            round.Flushes.Add(flush);
            flush.Log.BeginFlush(flush.Callers);
            flush.Copy = file is null ? null : flush.Log.CopyTo(buffer, file);
            if (flush.Copy is null)
            {
                round.Flushes.RemoveAt(round.Flushes.Count - 1);
                round.Refused.Add(flush);
            }
        }

        if (file is not null && !buffer.IsEmpty)
        {
            round.Bytes = buffer.Size;
            round.Handle = file.Write(buffer);
            round.End = file.UsedBytes;
            buffer.Clear();
            _files.OnWritten(file, takesMore: buffer.HasRoomFor(_options.MaxEntryBytes, file.FreeBytes));
        }
    }

    private Flush? Next()
    {
        lock (_gate)
        {
            return _queue.TryDequeue(out Flush? flush) ? flush : null;
        }
    }

    private void Sync(Round round)
    {
        if (round.Handle is not { } handle)
        {
            return;
        }

        long began = _pace.Begin();
        try
        {
            round.File!.Sync(handle);
            round.SyncTime = _context.Time.GetElapsedTime(began);
            _speed.OnSync(round.SyncTime.Value, round.Bytes);
        }
        finally
        {
            _pace.End(began);
        }
    }

    /// <summary>Returns the rounds that no longer wait for an earlier one, which may include later rounds.</summary>
    private List<Round> EndInOrder(Round synced)
    {
        List<Round> ended = [];
        lock (_ending)
        {
            synced.IsSynced = true;
            while (TakeSynced() is { } round)
            {
                Advance(round);
                ended.Add(round);
            }
        }

        return ended;
    }

    private Round? TakeSynced()
    {
        lock (_gate)
        {
            if (!_running.TryPeek(out Round? round) || !round.IsSynced)
            {
                return null;
            }

            _running.Dequeue();
            if (round.HasFailed)
            {
                // A later round of that file must not say that this one is durable.
                foreach (Round later in _running)
                {
                    later.HasFailed = true;
                }
            }
            else if (round.SyncTime is { } syncTime)
            {
                _overlap.OnRound(syncTime, round.HasOverlapped);
            }

            return round;
        }
    }

    private void Advance(Round round)
    {
        if (round.File is not { } file)
        {
            return;
        }

        if (!round.HasFailed)
        {
            if (round.Handle is not null)
            {
                file.OnDurable(round.End);
            }

            foreach (Flush flush in round.Flushes)
            {
                flush.IsDurable = flush.Copy is { } copy && flush.Log.TryAdvance(copy);
            }
        }

        _files.EndRound(file);
    }

    private static void Complete(Round round)
    {
        foreach (Flush flush in round.Flushes)
        {
            if (flush.IsDurable)
            {
                flush.Callers.Complete(ErrorCode.None);
            }
            else
            {
                flush.Log.FlushAlone(flush.Callers);
            }
        }
    }

    private sealed class Flush(IJournaledLog log, SharedFlush callers)
    {
        public IJournaledLog Log => log;

        public SharedFlush Callers => callers;

        public JournalCopy? Copy { get; set; }

        public bool IsDurable { get; set; }
    }

    private sealed class Round
    {
        /// <summary>Held from before the write until after the sync.</summary>
        public Lock UsingFile { get; } = new();

        public List<Flush> Flushes { get; } = [];

        /// <summary>The flushes that the journal cannot serve. They need not wait for this round.</summary>
        public List<Flush> Refused { get; } = [];

        public JournalFile? File { get; set; }

        /// <summary>Null if nothing was written.</summary>
        public IDiskFile? Handle { get; set; }

        public int Bytes { get; set; }

        /// <summary>The position in the file after this round.</summary>
        public int End { get; set; }

        public bool HasOverlapped { get; set; }

        public TimeSpan? SyncTime { get; set; }

        public bool HasFailed { get; set; }

        public bool IsSynced { get; set; }
    }
}
