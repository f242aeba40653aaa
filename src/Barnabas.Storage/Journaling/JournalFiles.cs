using Barnabas.Protocol.Diagnostics;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// The two files of a journal. Rounds fill one, while the background syncs the logs that have entries in the other, and
/// then empties that file. No round waits for this work. Thread-safe.
/// </summary>
internal sealed class JournalFiles(string directory, LogSyncer syncer, Action<Action> background, StorageContext context)
{
    private const int FileCount = 2;

    /// <summary>The logs of a full file are synced while this share of the other file fills. The rest is for delays.</summary>
    private const double PacedFill = 0.5;

    /// <summary>Held during the work in the background, and taken before the locks of a log.</summary>
    private readonly Lock _working = new();

    /// <summary>Guards the two queues, and is never held during a call to the disk.</summary>
    private readonly Lock _gate = new();
    private readonly Queue<JournalFile> _ready = new();
    private readonly Queue<JournalFile> _full = new();
    private readonly OnceAMinute _warnings = new(context.Time);
    private volatile bool _hasReady;
    private volatile bool _isWanted;
    private volatile bool _isClosed;
    private int _isPosted;

    /// <summary>How many logs the full file had when it became full.</summary>
    private int _logsOfFull;

    /// <summary>How many of those logs are not due for their sync yet.</summary>
    private volatile int _notDue;

    /// <summary>Whether a file takes rounds.</summary>
    public bool HasReady => _hasReady && !_isClosed;

    private int Count
    {
        get
        {
            lock (_gate)
            {
                return _ready.Count + _full.Count;
            }
        }
    }

    /// <summary>Returns the file for a round, or null if none has room. For one thread at a time.</summary>
    public JournalFile? For(JournalRound round)
    {
        JournalFile? file;
        while ((file = FirstOf(_ready)) is not null && !file.HasRoomFor(round))
        {
            Retire();
        }

        if (file is not null)
        {
            Pace(file.FillWith(round));
        }

        return file;
    }

    /// <summary>Gives the file that <see cref="For"/> has returned to the background.</summary>
    public void Retire()
    {
        _logsOfFull = FirstOf(_ready)!.Logs.Count;
        _notDue = FirstOf(_full) is null && Count == FileCount ? _logsOfFull : 0;
        Pass(_ready, _full);
        Post();
    }

    /// <summary>Has the files deleted when no log needs them. No round may be running.</summary>
    public void GiveUp()
    {
        _isWanted = false;
        while (FirstOf(_ready) is not null)
        {
            Retire();
        }
    }

    /// <summary>Creates the files that are missing, and repeats work that has failed, in the background.</summary>
    public void Tend(bool isNeeded)
    {
        _isWanted |= isNeeded;
        if ((isNeeded && Count < FileCount) || FirstOf(_full) is not null)
        {
            Post();
        }
    }

    /// <summary>Takes the directory offline, unless the failure is transient.</summary>
    public void Report(IOException failure)
    {
        if (!failure.IsTransient())
        {
            context.OnDirectoryFailure(directory, failure);
        }
        else if (_warnings.TryPass())
        {
            StorageLog.JournalPaused(context.Logger, directory, failure.Message);
        }
    }

    /// <summary>Waits for the work in the background, and closes the files. No round may be running, or begin later.</summary>
    public void Close()
    {
        _isClosed = true;
        lock (_working)
        {
            Array.ForEach(All(), static file => file.Dispose());
        }
    }

    /// <summary>Deletes the closed files that no log needs.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Delete()
    {
        foreach (JournalFile file in All().Where(static file => TrySyncLogs(file, static () => true)))
        {
            file.Delete();
        }
    }

    /// <summary>A log that fails does not hold up the others, and only that log is tried again.</summary>
    private static bool TrySyncLogs(JournalFile file, Func<bool> isWanted)
    {
        for (int i = file.Logs.Count - 1; i >= 0 && isWanted(); i--)
        {
            if (file.Logs.GetAt(i).Key.TrySyncSegments())
            {
                file.Logs.RemoveAt(i);
            }
        }

        return file.Logs.Count == 0;
    }

    /// <summary>Makes syncs due as the rounds advance. All at once, the syncs would take the disk from the rounds.</summary>
    private void Pace(double fill)
    {
        int notDue = (int)(_logsOfFull * Math.Max(1 - (fill / PacedFill), 0));
        if (notDue < _notDue)
        {
            _notDue = notDue;
            Post();
        }
    }

    private void Post()
    {
        if (!_isClosed && Interlocked.Exchange(ref _isPosted, 1) == 0)
        {
            background(() => context.Try($"Preparing the journal of {directory}", Work));
        }
    }

    private void Work()
    {
        lock (_working)
        {
            Volatile.Write(ref _isPosted, 0);
            try
            {
                while (!_isClosed && FirstOf(_full) is { } file && TrySyncLogs(file, () => !_isClosed && file.Logs.Count > _notDue))
                {
                    Recycle(file);
                }

                for (int missing = FileCount - Count; missing > 0 && _isWanted && !_isClosed && HasSpace(); missing--)
                {
                    Create();
                }
            }
            catch (IOException failure)
            {
                Report(failure);
            }
        }
    }

    private void Recycle(JournalFile file)
    {
        if (_isWanted)
        {
            file.Renew(context.NewJournalId());
            Pass(_full, _ready);
        }
        else
        {
            file.Delete();
            Pass(_full, to: null);
        }
    }

    /// <summary>The logs need the last free space more than the journal does.</summary>
    private bool HasSpace() => context.Disk.CanSpare(directory, (long)FreeSpace.ReserveFactor * context.Journal.FileBytes);

    private void Create()
    {
        var file = new JournalFile(context.Disk, syncer, directory, context.NewJournalId(), context.Journal.FileBytes);
        bool isCreated = false;
        try
        {
            isCreated = file.TryCreate(() => !_isClosed);
        }
        finally
        {
            if (!isCreated)
            {
                file.Delete();
            }
        }

        if (isCreated)
        {
            lock (_gate)
            {
                _ready.Enqueue(file);
                _hasReady = true;
            }
        }
    }

    private void Pass(Queue<JournalFile> from, Queue<JournalFile>? to)
    {
        lock (_gate)
        {
            JournalFile file = from.Dequeue();
            to?.Enqueue(file);
            _hasReady = _ready.Count > 0;
        }
    }

    private JournalFile? FirstOf(Queue<JournalFile> queue)
    {
        lock (_gate)
        {
            return queue.TryPeek(out JournalFile? file) ? file : null;
        }
    }

    private JournalFile[] All()
    {
        lock (_gate)
        {
            return [.. _full, .. _ready];
        }
    }
}
