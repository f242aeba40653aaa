using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// The mutable state of one partition log, shared by the parts that append, flush and truncate. Changed under <see cref="AppendLock"/>;
/// offsets and segments are published for readers without a lock.
/// </summary>
internal sealed class LogState
{
    private const long RepeatFailureMs = 60_000;

    private volatile SegmentSet _segments;
    private volatile LogConfig _config;
    private volatile string _directory;
    private volatile bool _failed;
    private volatile bool _closed;
    private volatile bool _hadOutdatedCheckpoint;
    private long _logStartOffset;
    private long _logEndOffset;
    private long _recoveryPoint;
    private long _highWatermark;
    private long _firstUnstableOffset;
    private long _cleanedUpTo;
    private int _truncations;
    private long _toldFullAt = -1;
    private string? _toldUnreadable;
    private long _quietUntil;

    public LogState(PartitionLogOptions options, LoadedLog loaded)
    {
        Context = options.Context;
        TopicPartition = options.TopicPartition;
        Identity = loaded.Identity;
        Epochs = loaded.Epochs;
        Producers = loaded.Producers;
        Snapshots = loaded.Snapshots;
        Deletions = new DeferredDeletions(Context.Disk, Context.OnTimedWork);
        _config = options.Config;
        _directory = options.Directory;
        _segments = loaded.Segments;
        _logStartOffset = loaded.LogStartOffset;
        _logEndOffset = loaded.LogEndOffset;
        _recoveryPoint = loaded.RecoveryPoint;
        _highWatermark = loaded.LogStartOffset;

        // If the checkpoint is beyond the end, records were lost, and the whole log counts as dirty.
        _cleanedUpTo = options.CleanedUpTo > loaded.LogEndOffset ? 0 : options.CleanedUpTo;
        _firstUnstableOffset = Producers.FirstUnstableOffset;
    }

    public Lock AppendLock { get; } = new();

    public TopicPartition TopicPartition { get; }

    public StorageContext Context { get; }

    public PartitionIdentity Identity { get; }

    public LeaderEpochCache Epochs { get; }

    public ProducerStateManager Producers { get; }

    public ProducerSnapshots Snapshots { get; }

    public DeferredDeletions Deletions { get; }

    /// <inheritdoc cref="PartitionLog.OnStartMovedOrFailed"/>
    public Action? OnStartMovedOrFailed { get; set; }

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

    public long LogStartOffset
    {
        get => Volatile.Read(ref _logStartOffset);
        set
        {
            Volatile.Write(ref _logStartOffset, value);
            OnStartMovedOrFailed?.Invoke();
        }
    }

    public long LogEndOffset
    {
        get => Volatile.Read(ref _logEndOffset);
        set => Volatile.Write(ref _logEndOffset, value);
    }

    public long RecoveryPoint
    {
        get => Volatile.Read(ref _recoveryPoint);
        set => Volatile.Write(ref _recoveryPoint, value);
    }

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

    /// <summary>Whether the log has files to delete or a <c>flush.ms</c>.</summary>
    public bool HasTimedWork => Config.FlushMs != long.MaxValue || !Deletions.IsEmpty;

    public bool IsWritable => !_failed && !IsClosed;

    /// <summary>The last result of <see cref="HasOutdatedCheckpoint"/>. Never waits.</summary>
    public bool HadOutdatedCheckpoint => _hadOutdatedCheckpoint;

    /// <summary>Rewrites the checkpoints that have higher offsets than the log has now. Called under the append lock.</summary>
    public void OnOffsetsLowered()
    {
        string parent = Path.GetDirectoryName(_directory)!;
        Context.OnOffsetsLowered(TopicPartition, parent);
        _hadOutdatedCheckpoint = Context.HasOutdatedCheckpoint(TopicPartition, parent);
    }

    /// <summary>Whether the next start would take new records for deleted, flushed, compacted or committed ones. Called under the append lock.</summary>
    public bool HasOutdatedCheckpoint() =>
        _hadOutdatedCheckpoint && (_hadOutdatedCheckpoint = Context.HasOutdatedCheckpoint(TopicPartition, Path.GetDirectoryName(_directory)!));

    /// <summary>Takes the log offline because its directory failed elsewhere, so that new records would never be flushed.</summary>
    public void GoOffline()
    {
        _failed = true;
        OnStartMovedOrFailed?.Invoke();
    }

    public void PublishFirstUnstableOffset() => Volatile.Write(ref _firstUnstableOffset, Producers.FirstUnstableOffset);

    public LogSegment NewSegment(long baseOffset) => new(
        Context.OpenFiles, Directory, baseOffset, Context.Now, Context.Jitter(Math.Min(Config.SegmentJitterMs, Config.EffectiveSegmentMs)));

    /// <summary>Runs a change of the log and returns an error code if the disk fails. Does not change a closed log.</summary>
    public ErrorCode Change(Action action) => IsClosed ? ErrorCode.KafkaStorageError : Guarded(action);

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
        if (Context.Uptime >= Volatile.Read(ref _quietUntil))
        {
            Volatile.Write(ref _quietUntil, Context.UptimeAfter(RepeatFailureMs));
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
