using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// The mutable state of one partition log, shared by the parts that append, flush and truncate. Changed under <see cref="AppendLock"/>;
/// offsets and segments are published for readers without a lock.
/// </summary>
internal sealed class LogState
{
    private volatile SegmentSet _segments;
    private volatile LogConfig _config;
    private volatile string _directory;
    private volatile bool _failed;
    private volatile bool _closed;
    private volatile bool _isMoving;
    private long _localStart;
    private long _sealed;
    private long _logStartOffset;
    private long _deletedBelow;
    private long _logEndOffset;
    private long _recoveryPoint;
    private long _highWatermark;
    private long _firstUnstableOffset;
    private long _cleanedUpTo;
    private int _truncations;
    private long _toldFullAt = -1;
    private string? _toldUnreadable;
    private OnceAMinute? _failureReports;

    public LogState(PartitionLogOptions options, LoadedLog loaded)
    {
        Context = options.Context;
        TopicPartition = options.TopicPartition;
        Home = options.Home;
        Syncer = loaded.Syncer;
        Naming = loaded.Creation;
        Notes = loaded.Notes;
        Chain = loaded.Chain;
        Identity = loaded.Identity;
        Epochs = loaded.Epochs;
        Producers = loaded.Producers;
        Snapshots = loaded.Snapshots;
        Deletions = new DeferredDeletions(Context.Disk, Context.OnTimedWork);
        Hold = new LogHold(this);
        Damage = new LogDamage(this);
        Arrivals = new LogArrivals(this);
        _config = options.Config;
        _directory = options.Directory;
        _segments = loaded.Segments;
        (_logStartOffset, _localStart, _sealed, _recoveryPoint, _logEndOffset, _cleanedUpTo) = loaded.Extent;
        _deletedBelow = loaded.DeletedBelow;
        _highWatermark = _localStart;
        _firstUnstableOffset = Producers.FirstUnstableOffset;
    }

    /// <summary>Held briefly for every change, and never during a sync. Socket threads, fetchers and the metadata loop wait for it.</summary>
    public Lock AppendLock { get; } = new();

    /// <summary>Held while the log is synced, closed or moved, and taken before the append lock. Only threads that may wait for the disk wait for it.</summary>
    public Lock SyncLock { get; } = new();

    /// <inheritdoc cref="PartitionLogOptions.Home"/>
    public LogDirectory? Home { get; }

    public LogSyncer Syncer { get; }

    /// <summary>The change in the log directory that gave the log its name. Guarded by the sync lock.</summary>
    public long Naming { get; set; }

    public LogNotes Notes { get; }

    public LogHold Hold { get; }

    public LogDamage Damage { get; }

    public LogArrivals Arrivals { get; }

    public SegmentChain? Chain { get; }

    public TopicPartition TopicPartition { get; }

    public StorageContext Context { get; }

    public PartitionIdentity Identity { get; }

    public LeaderEpochCache Epochs { get; }

    public ProducerStateManager Producers { get; }

    public ProducerSnapshots Snapshots { get; }

    public DeferredDeletions Deletions { get; }

    /// <inheritdoc cref="PartitionLog.OnStartMovedOrFailed"/>
    public Action? OnStartMovedOrFailed { get; set; }

    /// <summary>See <see cref="PartitionLog.WatchEnd"/>. Guarded by the append lock.</summary>
    public Action<long, int>? OnEndMoving { get; set; }

    public LogConfig Config
    {
        get => _config;
        set
        {
            _config = value;
            if (value.FlushMs != long.MaxValue)
            {
                Context.OnTimedWork();
            }
        }
    }

    public string Directory
    {
        get => _directory;
        set => _directory = value;
    }

    public SegmentSet Segments
    {
        get => _segments;
        set => _segments = value;
    }

    /// <inheritdoc cref="LogExtent"/>
    public LogExtent Extent => new(LogStartOffset, LocalStart, Sealed, RecoveryPoint, LogEndOffset, CleanedUpTo);

    /// <summary>The first offset that can be read, in either tier.</summary>
    public long LogStartOffset => Volatile.Read(ref _logStartOffset);

    /// <summary>
    /// The records below this offset were deleted on purpose, so other replicas may delete them too. The log starts later
    /// if its first segments were removed by hand.
    /// </summary>
    public long DeletedBelow
    {
        get => Volatile.Read(ref _deletedBelow);
        set => Volatile.Write(ref _deletedBelow, value);
    }

    /// <summary>The first offset that can be read from this disk. If it is above the log start, a segment begins there.</summary>
    public long LocalStart => Volatile.Read(ref _localStart);

    /// <summary>The base offset of the first segment that is not sealed, or a lower one.</summary>
    public long Sealed
    {
        get => Volatile.Read(ref _sealed);
        set => Volatile.Write(ref _sealed, value);
    }

    public long LogEndOffset
    {
        get => Volatile.Read(ref _logEndOffset);
        set
        {
            OnEndMoving?.Invoke(value, Epochs.EpochOf(value - 1));
            Volatile.Write(ref _logEndOffset, value);
        }
    }

    public long RecoveryPoint
    {
        get => Volatile.Read(ref _recoveryPoint);
        set => Volatile.Write(ref _recoveryPoint, value);
    }

    /// <summary>The end of the log at its last entry in the journal, or a lower offset.</summary>
    public long JournaledEnd
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <inheritdoc cref="PartitionLog.DurableEnd"/>
    public long DurableEnd => Math.Max(RecoveryPoint, JournaledEnd);

    public long HighWatermark
    {
        get => Volatile.Read(ref _highWatermark);
        set => Volatile.Write(ref _highWatermark, value);
    }

    /// <summary>Every record below this offset has been compacted.</summary>
    public long CleanedUpTo
    {
        get => Volatile.Read(ref _cleanedUpTo);
        set => Volatile.Write(ref _cleanedUpTo, value);
    }

    /// <summary>How many times records were truncated at the end. If this has changed, segments that were read before may have changed too.</summary>
    public int Truncations
    {
        get => Volatile.Read(ref _truncations);
        set => Volatile.Write(ref _truncations, value);
    }

    /// <summary>The role, which decides who may append. Null if none is set, as in a log that is not replicated. Guarded by the append lock.</summary>
    public LogRole? Role { get; set; }

    /// <summary>-1 if every transaction below the high watermark is decided.</summary>
    public long FirstUnstableOffset => Volatile.Read(ref _firstUnstableOffset);

    /// <summary>Consumers with read_committed read up to here (exclusive): the first offset of an undecided transaction, or the high watermark.</summary>
    public long LastStableOffset
    {
        get
        {
            // Read the high watermark first. A later one may already include records of a transaction that began after the other value was read.
            long highWatermark = HighWatermark;
            long unstable = FirstUnstableOffset;
            return unstable < 0 ? highWatermark : Math.Min(Math.Max(unstable, LogStartOffset), highWatermark);
        }
    }

    /// <summary>The disk failed, so the log can no longer be read or written.</summary>
    public bool IsFailed => _failed;

    /// <summary>The log is closing, so it accepts no more appends.</summary>
    public bool IsClosed
    {
        get => _closed;
        set => _closed = value;
    }

    /// <summary>Whether a copy in another log directory is taking over. Set under both locks.</summary>
    public bool IsMoving
    {
        get => _isMoving;
        set => _isMoving = value;
    }

    public LogPhase Phase => this switch
    {
        { _failed: true } => LogPhase.Failed,
        { _closed: true } => LogPhase.Closed,
        { _isMoving: true } or { Notes.BlockAppends: true } => LogPhase.Changing,
        { Home.Room.IsFull: true } when !DirectorySpace.LendsReserveTo(TopicPartition) => LogPhase.Full,
        _ => LogPhase.Open,
    };

    /// <summary>Whether segments may be rolled, compacted and deleted.</summary>
    public bool IsWritable => Phase is LogPhase.Open or LogPhase.Full;

    /// <summary>Called under the append lock.</summary>
    public JournalMark Mark() => new(Segments.Active, Segments.Active.Size, LogEndOffset, Truncations);

    /// <summary>Called under the append lock, and followed by <see cref="NoteStart"/>.</summary>
    public void MoveStartsTo(long start, long localStart)
    {
        // In this order, a reader that takes the local start first never finds two starts in a log that has one.
        Volatile.Write(ref _localStart, Math.Min(localStart, _localStart));
        Volatile.Write(ref _logStartOffset, start);
        Volatile.Write(ref _localStart, localStart);
        OnStartMovedOrFailed?.Invoke();
    }

    /// <summary>
    /// Notes the start of a tiered log. After a crash, an outdated checkpoint would otherwise announce offsets that are in neither tier. If the disk is full,
    /// the next retention check tries again. Called under the append lock.
    /// </summary>
    public void NoteStart()
    {
        if (Notes.Start is { } noted ? noted.Offset != LogStartOffset : Config.Tiering is not null)
        {
            Notes.TryMove(NoteKind.Start, LogStartOffset);
        }
    }

    /// <summary>Makes a small write that a full disk must not prevent. If the disk is full, releases the directory's reserve and tries once more.</summary>
    public void WithReserve(Action write)
    {
        if (Home is null)
        {
            write();
        }
        else
        {
            Home.Room.WithReserve(write);
        }
    }

    /// <summary>Called under the append lock after each change. Does nothing outside of tests and simulations.</summary>
    public void CheckInvariants()
    {
        if (Invariants.AreChecked && !_failed && Extent.BrokenRule(Segments.First.BaseOffset, Segments.Active.BaseOffset) is { } rule)
        {
            throw new BrokenInvariantException($"In {TopicPartition}, {rule}: {Extent}.");
        }
    }

    /// <summary>Takes the log offline because its directory failed elsewhere, so that new records would never be flushed.</summary>
    public void GoOffline()
    {
        _failed = true;
        OnStartMovedOrFailed?.Invoke();
    }

    public void PublishFirstUnstableOffset() => Volatile.Write(ref _firstUnstableOffset, Producers.FirstUnstableOffset);

    /// <summary>Runs long work on the threads of the log's directory, so that a disk that hangs catches no others.</summary>
    public void InBackground(string task, Action work) =>
        (Home?.Threads.Background ?? Context.Background)(() => Context.Try(task, work));

    public LogSegment NewSegment(long baseOffset) => new(
        Context.OpenFiles, Directory, baseOffset, Context.Now, Context.Jitter(Math.Min(Config.SegmentJitterMs, Config.EffectiveSegmentMs)));

    /// <summary>Runs a change of the log and returns an error code if the disk fails. Does not change a closed log. Called under the append lock.</summary>
    public ErrorCode Change(Action action)
    {
        ErrorCode error = IsClosed ? ErrorCode.KafkaStorageError : Guarded(action);
        CheckInvariants();
        return error;
    }

    /// <summary>Runs an action and returns an error code if the disk fails.</summary>
    public ErrorCode Guarded(Action action)
    {
        if (_failed)
        {
            return ErrorCode.KafkaStorageError;
        }

        try
        {
            action();
            return ErrorCode.None;
        }
        catch (IOException exception)
        {
            return Fail(exception);
        }
    }

    /// <summary>Logs that records cannot be read, but only once, because readers keep retrying.</summary>
    public ErrorCode Report(InvalidRecordsException unreadable)
    {
        if (Interlocked.Exchange(ref _toldUnreadable, unreadable.Message) != unreadable.Message)
        {
            Context.Report(new LogEvent.Unreadable(TopicPartition, unreadable.Message));
        }

        return unreadable.ErrorCode;
    }

    /// <summary>Logs that periodic work has failed, at most once a minute, because it is retried every second.</summary>
    public void Report(string task, Exception failure)
    {
        if ((_failureReports ??= new OnceAMinute(Context.Time)).TryPass())
        {
            StorageLog.PartitionTaskFailed(Context.Logger, failure, task, TopicPartition.ToString());
        }
    }

    /// <summary>
    /// Handles a failure of the disk. A full disk is transient. Any other failure takes the log offline and is reported to the owner of the directory, unless
    /// the log is closed, because its files may have been deleted on purpose.
    /// </summary>
    public ErrorCode Fail(IOException exception)
    {
        if (exception.IsTransient())
        {
            // Logged once until the next successful append, so that a retrying producer does not fill the last bytes of the disk with this message.
            if (Interlocked.Exchange(ref _toldFullAt, LogEndOffset) == LogEndOffset)
            {
                return ErrorCode.KafkaStorageError;
            }

            if (exception.IsDiskFull())
            {
                Context.Report(new LogEvent.DiskFull(TopicPartition, exception.Message));
            }
            else
            {
                Context.Report(new LogEvent.OutOfFiles(TopicPartition, exception.Message));
            }
        }
        else if (!_failed && !IsClosed)
        {
            GoOffline();
            string parent = Path.GetDirectoryName(_directory)!;
            StorageLog.DirectoryFailed(Context.Logger, exception, parent, TopicPartition.ToString());
            Context.OnDirectoryFailure(parent, exception);
        }

        return ErrorCode.KafkaStorageError;
    }
}
