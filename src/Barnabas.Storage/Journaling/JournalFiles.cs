using Barnabas.Protocol.Diagnostics;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// The two files of a journal. Rounds fill one, while the upkeep syncs the logs that have entries in the other, and then
/// empties that file. No round waits for the upkeep. Thread-safe.
/// </summary>
/// <param name="directory">Path of the log directory.</param>
/// <param name="syncer">The syncer of that directory.</param>
/// <param name="threads">The threads of that directory.</param>
/// <param name="raiseGuard">Makes other software refuse the directory, unless it does already.</param>
/// <param name="context">The storage's services.</param>
internal sealed class JournalFiles(
    string directory, LogSyncer syncer, SyncThreads threads, Action raiseGuard, StorageContext context)
{
    private const int FileCount = 2;

    /// <summary>Erasing begins at this age. Syncing the logs of both files and writing the zeros must end within ten minutes.</summary>
    private const long MaxAgeMs = 5 * 60_000;

    private readonly JournalSizing _sizing = new(directory, context);
    private readonly OnceAMinute _warnings = new(context.Time);

    /// <summary>Held during the upkeep, and taken before the locks of a log.</summary>
    private readonly Lock _working = new();

    /// <summary>Held while the first file is created. A round must not wait for the rest of the upkeep.</summary>
    private readonly Lock _creatingFirst = new();

    /// <summary>Guards the lists and the running rounds, and is never held during a call to the disk.</summary>
    private readonly Lock _gate = new();

    /// <summary>The first file takes the rounds. Any others are unused.</summary>
    private readonly List<JournalFile> _ready = [];
    private readonly List<FullFile> _full = [];

    /// <summary>The file of each round that has not ended.</summary>
    private readonly List<JournalFile> _busy = [];
    private volatile JournalFile? _current;
    private volatile bool _hasTriedToCreate;
    private volatile bool _isGuarded;
    private volatile bool _isClosed;
    private int _isPosted;

    /// <summary>When the current file began to take rounds, or was last measured.</summary>
    private long _currentSince;
    private bool _isCurrentMeasured;

    /// <summary>Whether the directory has a journal, or is about to get its first file.</summary>
    public bool Exist => (_isGuarded || !_hasTriedToCreate) && !_isClosed;

    /// <summary>Whether a round would probably find a file.</summary>
    public bool HaveRoom => (_current is not null || !_hasTriedToCreate) && !_isClosed;

    /// <inheritdoc cref="JournalSizing.Expect"/>
    public void Expect(int logs) => _sizing.Expect(logs);

    /// <summary>
    /// Returns when the first file has been created, or that has failed. Waiting for it is quicker than syncing each log,
    /// so it has the smallest size.
    /// </summary>
    public void AwaitFirst()
    {
        if (_hasTriedToCreate)
        {
            return;
        }

        lock (_creatingFirst)
        {
            try
            {
                if (!_hasTriedToCreate && !_isClosed && _sizing.ForNewFile() is not null)
                {
                    Create(context.Journal.MinFileBytes);
                }
            }
            catch (IOException failure)
            {
                Report(failure);
            }
            finally
            {
                _hasTriedToCreate = true;
            }
        }
    }

    /// <summary>Returns the file for a round, or null if none has room. <see cref="EndRound"/> must follow.</summary>
    public JournalFile? BeginRound()
    {
        lock (_gate)
        {
            if (_current is { } file)
            {
                _busy.Add(file);
            }

            return _current;
        }
    }

    /// <summary>Called when a round has been written, or has failed.</summary>
    /// <param name="file">The round's file.</param>
    /// <param name="takesMore">False if the file has no room for another round, or has failed.</param>
    public void OnWritten(JournalFile file, bool takesMore)
    {
        bool hasWork = false;
        lock (_gate)
        {
            if (file == _current && !_isCurrentMeasured && file.UsedBytes >= file.Size / 2)
            {
                _isCurrentMeasured = true;
                _sizing.Measure(file);
                hasWork = !_sizing.Suits(file);
            }

            if (!takesMore)
            {
                Retire(file);
            }

            hasWork |= _full is [var oldest, ..] && oldest.HasMoreDue(_current);
        }

        if (hasWork)
        {
            Post();
        }
    }

    public void EndRound(JournalFile file)
    {
        bool isLastOfFull;
        lock (_gate)
        {
            _busy.Remove(file);
            isLastOfFull = file != _current && !_busy.Contains(file);
        }

        if (isLastOfFull)
        {
            Post();
        }
    }

    /// <summary>Whether a start after a crash might find entries with the id of a note.</summary>
    public bool HaveEntriesOf(Guid id) => Array.Exists(All(), file => file.HasEntriesOf(id));

    /// <summary>Has the records of some files erased soon, as if they had reached their age.</summary>
    public void EraseSoon(Func<JournalFile, bool> isMeant)
    {
        foreach (JournalFile file in All().Where(isMeant))
        {
            file.MustErase = true;
        }

        Tend();
    }

    /// <summary>Has missing files created and old records erased, and repeats work that has failed. Never waits.</summary>
    public void Tend()
    {
        long oldest = context.Uptime - MaxAgeMs;
        bool hasWork;
        lock (_gate)
        {
            foreach (JournalFile file in All().Where(file => file.DirtySince <= oldest))
            {
                file.MustErase = true;
            }

            if (_current is { } current && _currentSince <= oldest && !_busy.Contains(current))
            {
                // A file that is too large has to give way, even if it is empty.
                _currentSince = context.Uptime;
                _sizing.Measure(current);
                if (!_sizing.Suits(current))
                {
                    current.MustErase = true;
                }
            }

            if (_ready.Exists(static file => file.MustErase))
            {
                // That file has to wait for the full ones.
                _full.ForEach(static full => full.File.MustErase = true);
            }

            // The unused file goes first, and only one at a time, so that the rounds always have a file.
            if (_full.Count == 0 && _ready.FindLast(static file => file.MustErase) is { } expired)
            {
                Retire(expired);
            }

            hasWork = _full.Count > 0 || _ready.Count != FileCount || !_sizing.Suits(_ready[^1]);
        }

        if (hasWork)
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

    /// <summary>Waits for the upkeep, and closes the files. No round may be running, or begin later.</summary>
    public void Close()
    {
        _isClosed = true;
        using Lock.Scope creating = _creatingFirst.EnterScope();
        lock (_working)
        {
            Array.ForEach(All(), static file => file.Dispose());
        }
    }

    /// <summary>Syncs the logs that still depend on the closed files, and deletes those files.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Delete()
    {
        foreach (JournalFile file in All())
        {
            if (!new FullFile(file, context).TrySyncDue(next: null, context.MaxSyncsAtOnce, static () => true))
            {
                throw new IOException($"{file.Path} is kept, because a log with entries in that file could not be synced.");
            }

            file.Delete();
        }
    }

    /// <summary>Gives a file to the upkeep, unless that has it already. Called under the gate.</summary>
    private void Retire(JournalFile file)
    {
        if (_ready.Remove(file))
        {
            _full.Add(new FullFile(file, context));
            OnReadyChanged();
        }
    }

    /// <summary>Called under the gate.</summary>
    private void AddReady(JournalFile file)
    {
        _ready.Add(file);
        OnReadyChanged();
    }

    private void OnReadyChanged()
    {
        if (_ready.FirstOrDefault() != _current)
        {
            _current = _ready.FirstOrDefault();
            _currentSince = context.Uptime;
            _isCurrentMeasured = false;
        }
    }

    private void Post()
    {
        if (!_isClosed && Interlocked.Exchange(ref _isPosted, 1) == 0)
        {
            threads.JournalUpkeep(() => context.Try($"Preparing the journal of {directory}", () =>
            {
                Volatile.Write(ref _isPosted, 0);
                Work();
            }));
        }
    }

    private void Work()
    {
        AwaitFirst();
        lock (_working)
        {
            try
            {
                bool hasRenewed;
                do
                {
                    hasRenewed = TryRenewOldest();
                    CreateMissing();
                    ReplaceUnsuited(hasRenewed);
                }
                while (hasRenewed);
            }
            catch (IOException failure)
            {
                Report(failure);
            }
        }
    }

    private bool TryRenewOldest()
    {
        int atOnce = threads.Width?.ForBackground ?? 1;
        if (_isClosed || OldestFull() is not { } full || !full.TrySyncDue(_current, atOnce, () => !_isClosed))
        {
            return false;
        }

        IJournaledLog[] logs = full.File.Logs;
        full.File.Renew();
        lock (_gate)
        {
            _full.Remove(full);
            AddReady(full.File);
        }

        Array.ForEach(logs, static log => log.OnEntriesDropped());

        // A tool that manages configuration may have put the original file back.
        raiseGuard();
        return true;
    }

    private void CreateMissing()
    {
        while (!_isClosed && All().Length < FileCount && _sizing.ForNewFile() is { } size)
        {
            Create(size);
        }
    }

    /// <summary>The old file stays until the new one exists, because the rounds may need it meanwhile.</summary>
    /// <param name="hasRenewed">Whether a file has just been emptied. Under heavy load, that file takes rounds at once.</param>
    private void ReplaceUnsuited(bool hasRenewed)
    {
        JournalFile? last;
        lock (_gate)
        {
            last = _ready.Count > 1 || hasRenewed ? _ready.LastOrDefault() : null;
        }

        if (!_isClosed && last is not null && All().Length == FileCount && _sizing.ForReplacing(last) is { } size)
        {
            Create(size);
        }

        while (!_isClosed && TakeSurplus() is { } surplus)
        {
            Delete(surplus);
        }
    }

    private void Create(int size)
    {
        if (!_isGuarded)
        {
            raiseGuard();
            _isGuarded = true;
        }

        var file = new JournalFile(directory, size, syncer, context);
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
                AddReady(file);
            }
        }
    }

    /// <summary>A file that cannot be deleted now may have records, so it must not be forgotten.</summary>
    private void Delete(JournalFile surplus)
    {
        try
        {
            surplus.Delete();
        }
        catch (IOException)
        {
            lock (_gate)
            {
                AddReady(surplus);
            }

            throw;
        }
    }

    private FullFile? OldestFull()
    {
        lock (_gate)
        {
            return _full is [var oldest, ..] && !_busy.Contains(oldest.File) ? oldest : null;
        }
    }

    /// <summary>Takes an unused file if there are too many files, and prefers one whose size does not suit.</summary>
    private JournalFile? TakeSurplus()
    {
        lock (_gate)
        {
            if (_ready.Count + _full.Count <= FileCount)
            {
                return null;
            }

            JournalFile? surplus = _ready.Skip(1).FirstOrDefault(file => !_sizing.Suits(file)) ?? _ready.ElementAtOrDefault(FileCount);
            return surplus is not null && _ready.Remove(surplus) ? surplus : null;
        }
    }

    private JournalFile[] All()
    {
        lock (_gate)
        {
            return [.. _full.Select(static full => full.File), .. _ready];
        }
    }
}
