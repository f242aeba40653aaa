using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Directories;

/// <summary>The checkpoint files that the logs of one directory share. Thread-safe.</summary>
internal sealed class DirectoryCheckpoints(string directory, LogSyncer syncer, StorageContext context)
{
    private static readonly string[] OfOffsets =
        [LogDirectory.LogStartOffsetFile, LogDirectory.RecoveryPointFile, LogDirectory.CleanerOffsetFile, LogDirectory.HighWatermarkFile];

    /// <summary>For each file, the highest entries that a start could find in it.</summary>
    private readonly Dictionary<string, Dictionary<TopicPartition, long>> _entries = [];

    /// <summary>Guards <see cref="_entries"/>, and is never held while waiting for the disk.</summary>
    private readonly Lock _gate = new();

    /// <summary>The files whose last write succeeded. One that was only read may not be durable yet.</summary>
    private readonly HashSet<string> _written = [];

    /// <summary>Reused, because a list of thousands would be garbage that only a full collection frees.</summary>
    private readonly List<KeyValuePair<TopicPartition, long>> _offsets = [];

    /// <summary>Whether a start has found the recovery points missing or damaged.</summary>
    public bool LackedRecoveryPoints { get; private set; }

    /// <summary>Held during each write, so that the last one has the latest offsets. Only background work waits for it.</summary>
    public Lock Writing { get; } = new();

    /// <summary>Returns no offsets if the file is damaged: recovery then takes longer, and a log starts at its first segment again.</summary>
    public Dictionary<TopicPartition, long> Read(string name)
    {
        try
        {
            Dictionary<TopicPartition, long> offsets = CheckpointFile.ReadOffsets(context.Disk, Path.Combine(directory, name));
            LackedRecoveryPoints |= name == LogDirectory.RecoveryPointFile && offsets.Count == 0 && !HasContent(name);
            lock (_gate)
            {
                _entries[name] = new(offsets);
            }

            return offsets;
        }
        catch (InvalidDataException exception)
        {
            StorageLog.CorruptCheckpoint(context.Logger, name, exception.Message);
            LackedRecoveryPoints |= name == LogDirectory.RecoveryPointFile;
            return [];
        }
    }

    /// <summary>Returns the highest entry that a start could find for a partition, or 0.</summary>
    public long EntryOf(string name, TopicPartition partition)
    {
        lock (_gate)
        {
            return _entries.GetValueOrDefault(name)?.GetValueOrDefault(partition) ?? 0;
        }
    }

    public bool HasEntryAbove(TopicPartition partition, long offset) => Array.Exists(OfOffsets, name => EntryOf(name, partition) > offset);

    /// <summary>Writes a checkpoint, unless it already has these offsets.</summary>
    /// <param name="name">The name of the file.</param>
    /// <param name="offsets">Enumerated at a moment when no new log can overlook them. Must not wait.</param>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Write(string name, IEnumerable<KeyValuePair<TopicPartition, long>> offsets)
    {
        lock (Writing)
        {
            string path = Path.Combine(directory, name);
            bool isSame = Collect(name, offsets);
            if (_written.Remove(name) && isSame && context.Disk.FileExists(path))
            {
                // Checkpoints are how an idle broker notices that a disk has failed or become read-only.
                syncer.Sync(path);
            }
            else
            {
                CheckpointFile.WriteOffsets(syncer, path, _offsets);
                lock (_gate)
                {
                    _entries[name].Clear();
                    _offsets.ForEach(pair => _entries[name][pair.Key] = pair.Value);
                }
            }

            _written.Add(name);
        }
    }

    /// <summary>Makes sure that no entry is above its partition's limit. The other entries stay, because logs that are not in use do not know theirs.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Lower(IReadOnlyDictionary<TopicPartition, long> limits)
    {
        lock (Writing)
        {
            foreach (string name in OfOffsets)
            {
                if (_entries.TryGetValue(name, out var entries)
                    && limits.Any(limit => entries.GetValueOrDefault(limit.Key) > limit.Value))
                {
                    Write(name, entries.Select(entry => KeyValuePair.Create(entry.Key, Lowered(name, entry.Key, entry.Value))));
                }
            }
        }

        long Lowered(string name, TopicPartition partition, long offset)
        {
            if (!limits.TryGetValue(partition, out long limit) || offset <= limit)
            {
                return offset;
            }

            // Compacting again costs only time, but a record that wrongly counts as compacted can outlive its tombstone.
            return name == LogDirectory.CleanerOffsetFile ? 0 : limit;
        }
    }

    private bool HasContent(string name)
    {
        string path = Path.Combine(directory, name);
        return context.Disk.FileExists(path) && !string.IsNullOrWhiteSpace(context.Disk.ReadText(path));
    }

    /// <summary>Returns whether the file has exactly these offsets.</summary>
    private bool Collect(string name, IEnumerable<KeyValuePair<TopicPartition, long>> offsets)
    {
        lock (_gate)
        {
            _offsets.Clear();
            _offsets.AddRange(offsets);
            _entries.TryAdd(name, []);
            Dictionary<TopicPartition, long> entries = _entries[name];
            bool isSame = entries.Count == _offsets.Count;
            foreach ((TopicPartition partition, long offset) in _offsets)
            {
                isSame &= entries.TryGetValue(partition, out long known) && known == offset;
                entries[partition] = Math.Max(known, offset);
            }

            return isSame;
        }
    }
}
