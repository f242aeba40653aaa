using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Management;

namespace Barnabas.Storage.Directories;

/// <summary>
/// One of <c>log.dirs</c>, with its lock, its checkpoints and its clean-shutdown marker. Owned by the
/// <see cref="LogManager"/>; the properties may be read by any thread.
/// </summary>
internal sealed class LogDirectory
{
    public const string RecoveryPointFile = "recovery-point-offset-checkpoint";
    public const string LogStartOffsetFile = "log-start-offset-checkpoint";
    public const string HighWatermarkFile = "replication-offset-checkpoint";
    public const string CleanerOffsetFile = "cleaner-offset-checkpoint";

    /// <summary>
    /// Fingerprints of the leader epochs at a clean shutdown. Apache Kafka and earlier releases ignore the file, and epochs that they change no longer match
    /// it.
    /// </summary>
    internal const string CheckedEpochsFile = "checked-epochs-checkpoint";

    private const string LockFile = ".lock";

    private readonly StorageContext _context;

    private IDisposable? _lock;
    private int _offline;
    private int _logCount;

    internal LogDirectory(string path, StorageContext context)
    {
        DirectoryPath = FullPath(path);
        _context = context;
        Threads = context.NewSyncThreads(context);
        Syncer = context.NewSyncer(DirectoryPath, Threads.Width);
        Checkpoints = new DirectoryCheckpoints(DirectoryPath, Syncer, context);
        Room = new DirectorySpace(context.Disk, DirectoryPath);
        Journal = new Journal(DirectoryPath, Syncer, Threads, RaiseGuard, context);
    }

    public string DirectoryPath { get; }

    /// <summary>The content of <c>meta.properties</c>, or null if the directory has none.</summary>
    public MetaProperties? Meta { get; private set; }

    public bool IsOnline => Volatile.Read(ref _offline) == 0;

    /// <summary>Whether a call to the disk has not returned in time.</summary>
    internal bool IsOverdue => _context.Watch.Of(DirectoryPath).IsOverdue;

    /// <summary>Whether the last broker that used this directory shut down cleanly.</summary>
    public bool HadCleanShutdown { get; private set; }

    /// <summary>The epoch of the broker that last shut down cleanly, or -1 if unknown.</summary>
    public long PreviousBrokerEpoch { get; private set; } = -1;

    /// <summary>The size of the volume and how much of it can still be used, in bytes.</summary>
    public (long Total, long Usable) Space => _context.Disk.Space(DirectoryPath);

    /// <summary>Whether the file system is case-insensitive, as is usual on Windows and macOS.</summary>
    internal bool IgnoresCase { get; private set; }

    internal LogSyncer Syncer { get; }

    internal SyncThreads Threads { get; }

    internal DirectoryCheckpoints Checkpoints { get; }

    internal DirectorySpace Room { get; }

    internal Journal Journal { get; }

    /// <summary>Saves the resume points of logs that grow slowly.</summary>
    internal WorkQueue DuePoints { get; } = new();

    /// <summary>Checks the records that a recovery has skipped, a step at a time.</summary>
    internal WorkQueue Checks { get; } = new();

    internal PacedRolls Rolls { get; } = new();

    internal PacedNotes ArrivalNotes { get; } = new();

    /// <summary>Makes the maintenance loop look at the strays before the next retention check.</summary>
    internal bool HasUntrimmedStray
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>How many logs are in the directory.</summary>
    internal int LogCount => Volatile.Read(ref _logCount);

    /// <summary>Whether the directory gets new logs only if no other can (<c>cordoned.log.dirs</c>, KIP-1066).</summary>
    internal bool IsCordoned
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Normalizes an entry of <c>log.dirs</c> to the form of <see cref="DirectoryPath"/>: absolute and without a trailing slash, so that it equals the parent
    /// path of a partition directory.
    /// </summary>
    public static string FullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    /// <summary>Creates the directory if it does not exist, locks it, and removes the clean-shutdown marker.</summary>
    /// <exception cref="DirectoryInUseException">Another broker uses the directory.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    internal void Enter()
    {
        IDisk disk = _context.Disk;
        disk.EnsureDirectory(DirectoryPath);
        Lock();
        if (HadCleanShutdown)
        {
            PreviousBrokerEpoch = CleanShutdownFile.ReadBrokerEpoch(disk, DirectoryPath);
            CleanShutdownFile.Delete(disk, DirectoryPath);
        }
    }

    /// <summary>Locks the directory, and reads what it says about itself.</summary>
    /// <exception cref="DirectoryInUseException">Another broker uses the directory.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    internal void Lock()
    {
        IDisk disk = _context.Disk;
        _lock = disk.TryLock(Path.Combine(DirectoryPath, LockFile))
            ?? throw new DirectoryInUseException($"Another process uses the log directory {DirectoryPath}: its {LockFile} file is locked.");
        IgnoresCase = disk.FileExists(Path.Combine(DirectoryPath, LockFile.ToUpperInvariant()));
        Meta = MetaProperties.Read(disk, DirectoryPath);
        HadCleanShutdown = CleanShutdownFile.Exists(disk, DirectoryPath);
    }

    /// <summary>Lets other software open the directory again. The journal's files must be gone.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    internal void LowerGuard() => Room.WithReserve(() => JournalGuard.Lower(_context.Disk, Syncer, DirectoryPath));

    /// <summary>
    /// Syncs for a thread that serves other directories too, such as the metadata loop. If that takes long, it goes on in the
    /// background, and the caller has to try again later.
    /// </summary>
    /// <exception cref="IOException">The disk failed, or is too slow.</exception>
    internal void SyncBriefly(Action sync) => _context.Watch.RunBriefly(DirectoryPath, sync);

    /// <summary>Called when the load has found flushed records missing. The controller must not take this broker for one that has all its records.</summary>
    internal void OnDamageFound() => (HadCleanShutdown, PreviousBrokerEpoch) = (false, -1);

    internal void WriteCleanShutdown(long brokerEpoch)
    {
        Syncer.ThrowIfFailed(DirectoryPath);
        CleanShutdownFile.Write(_context.Disk, DirectoryPath, brokerEpoch);
    }

    internal void CountLogs(int more) => Interlocked.Add(ref _logCount, more);

    /// <summary>Takes the directory offline. Returns false if it already was.</summary>
    internal bool GoOffline() => Interlocked.Exchange(ref _offline, 1) == 0;

    internal void Leave()
    {
        Journal.Close();
        _lock?.Dispose();
        _lock = null;
    }

    private void RaiseGuard() => JournalGuard.Raise(_context.Disk, Syncer, DirectoryPath);
}
