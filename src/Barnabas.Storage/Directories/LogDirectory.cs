using System.ComponentModel;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary>
/// One of <c>log.dirs</c>, with its lock, its checkpoints and its clean-shutdown marker. Owned by the
/// <see cref="LogManager"/>; the properties may be read by any thread.
/// </summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LogDirectory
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

    /// <summary>The entries of each checkpoint, as last read or written.</summary>
    private readonly Dictionary<string, Dictionary<TopicPartition, long>> _entries = [];

    /// <summary>Held while <see cref="_entries"/> changes after the load, and never while waiting for the disk.</summary>
    private readonly Lock _changingEntries = new();

    /// <summary>The checkpoints whose last write succeeded. One that was only read may not be durable yet.</summary>
    private readonly HashSet<string> _written = [];
    private IDisposable? _lock;
    private int _offline;
    private int _logCount;

    internal LogDirectory(string path, StorageContext context)
    {
        DirectoryPath = FullPath(path);
        _context = context;
        CreatedNames = new DirectorySync(context.Disk, DirectoryPath);
        DeletedNames = new DirectorySync(context.Disk, DirectoryPath);
    }

    public string DirectoryPath { get; }

    /// <summary>The content of <c>meta.properties</c>, or null if the directory has none.</summary>
    public MetaProperties? Meta { get; private set; }

    public bool IsOnline => Volatile.Read(ref _offline) == 0;

    /// <summary>Whether the last broker that used this directory shut down cleanly.</summary>
    public bool HadCleanShutdown { get; private set; }

    /// <summary>The epoch of the broker that last shut down cleanly, or -1 if unknown.</summary>
    public long PreviousBrokerEpoch { get; private set; } = -1;

    /// <summary>The size of the volume and how much of it can still be used, in bytes.</summary>
    public (long Total, long Usable) Space => _context.Disk.Space(DirectoryPath);

    /// <summary>Whether the file system is case-insensitive, as is usual on Windows and macOS.</summary>
    internal bool IgnoresCase { get; private set; }

    /// <summary>Tracks new partition directories, whose names are synced before the first of their records is flushed.</summary>
    internal DirectorySync CreatedNames { get; }

    /// <summary>
    /// Tracks partition directories that were renamed for deletion. The renames are synced before a new directory
    /// is created, because it may have the same name.
    /// </summary>
    internal DirectorySync DeletedNames { get; }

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
        _lock = disk.TryLock(Path.Combine(DirectoryPath, LockFile))
            ?? throw new DirectoryInUseException($"Another process uses the log directory {DirectoryPath}: its {LockFile} file is locked.");
        IgnoresCase = disk.FileExists(Path.Combine(DirectoryPath, LockFile.ToUpperInvariant()));
        Meta = MetaProperties.Read(disk, DirectoryPath);
        HadCleanShutdown = CleanShutdownFile.Exists(disk, DirectoryPath);
        if (HadCleanShutdown)
        {
            PreviousBrokerEpoch = CleanShutdownFile.ReadBrokerEpoch(disk, DirectoryPath);
            CleanShutdownFile.Delete(disk, DirectoryPath);
        }
    }

    /// <summary>
    /// Reads a checkpoint of offsets. Returns no offsets if the file is damaged: recovery then takes longer, and a log starts at its first segment again.
    /// </summary>
    internal Dictionary<TopicPartition, long> ReadCheckpoint(string name)
    {
        try
        {
            Dictionary<TopicPartition, long> offsets = CheckpointFile.ReadOffsets(_context.Disk, Path.Combine(DirectoryPath, name));
            _entries[name] = new(offsets);
            return offsets;
        }
        catch (InvalidDataException exception)
        {
            StorageLog.CorruptCheckpoint(_context.Logger, name, exception.Message);
            return [];
        }
    }

    /// <summary>Writes a checkpoint, unless it already has these offsets. Must not be called concurrently.</summary>
    internal void WriteCheckpoint(string name, List<KeyValuePair<TopicPartition, long>> offsets)
    {
        string path = Path.Combine(DirectoryPath, name);
        Dictionary<TopicPartition, long> entries = _entries.GetValueOrDefault(name) ?? [];
        if (_written.Remove(name) && entries.Count == offsets.Count && offsets.TrueForAll(IsKnown) && _context.Disk.FileExists(path))
        {
            // Checkpoints are how an idle broker notices that a disk has failed or become read-only.
            using IDiskFile file = _context.Disk.Open(path, create: false);
            file.Flush();
        }
        else
        {
            CheckpointFile.WriteOffsets(_context.Disk, path, offsets);
            lock (_changingEntries)
            {
                entries.Clear();
                offsets.ForEach(pair => entries[pair.Key] = pair.Value);
                _entries[name] = entries;
            }
        }

        _written.Add(name);

        bool IsKnown(KeyValuePair<TopicPartition, long> pair) => entries.TryGetValue(pair.Key, out long offset) && offset == pair.Value;
    }

    /// <summary>Rewrites a checkpoint if any entry is above its partition's limit. Must not be called concurrently with other writes.</summary>
    internal void LowerEntries(string name, Func<TopicPartition, long> limitOf)
    {
        if (_entries.GetValueOrDefault(name) is { } entries && entries.Any(entry => entry.Value > limitOf(entry.Key)))
        {
            WriteCheckpoint(name, [.. entries.Select(entry => KeyValuePair.Create(entry.Key, Math.Min(entry.Value, limitOf(entry.Key))))]);
        }
    }

    /// <summary>Whether a checkpoint on the disk has an entry for a partition. May be called during a write.</summary>
    internal bool IsNamed(string name, TopicPartition partition)
    {
        lock (_changingEntries)
        {
            return _entries.GetValueOrDefault(name)?.ContainsKey(partition) == true;
        }
    }

    /// <summary>Whether a checkpoint on the disk has an entry above an offset for a partition.</summary>
    internal bool IsAbove(string name, TopicPartition partition, long offset) => _entries.GetValueOrDefault(name)?.GetValueOrDefault(partition) > offset;

    internal void WriteCleanShutdown(long brokerEpoch) => CleanShutdownFile.Write(_context.Disk, DirectoryPath, brokerEpoch);

    internal void CountLogs(int more) => Interlocked.Add(ref _logCount, more);

    /// <summary>Takes the directory offline. Returns false if it already was.</summary>
    internal bool GoOffline() => Interlocked.Exchange(ref _offline, 1) == 0;

    internal void Leave()
    {
        _lock?.Dispose();
        _lock = null;
    }
}
