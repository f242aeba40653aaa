using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary>
/// Identifies a partition's log for the next start: the name of its directory, and the topic id in its <c>partition.metadata</c>. Creating a partition waits
/// for no fsync, because it has no records to lose yet; the id is synced before its first records are written, and the name before they are flushed.
/// Changed by one thread at a time.
/// </summary>
internal sealed class PartitionIdentity
{
    private readonly IDisk _disk;
    private volatile string _directory;
    private readonly DirectorySync? _names;
    private readonly long _created;
    private bool _isDurable;
    private volatile bool _hasSyncedId;

    /// <param name="disk">The disk that the directory is on.</param>
    /// <param name="directory">Path of the partition directory, which must exist.</param>
    /// <param name="names">Syncs the names in the log directory. Null if the partition directory needs no sync.</param>
    /// <param name="hasMetadata">Whether the directory has a <c>partition.metadata</c> file.</param>
    public PartitionIdentity(IDisk disk, string directory, DirectorySync? names, bool hasMetadata)
    {
        _disk = disk;
        _directory = directory;
        _names = names;
        _created = names?.Changed() ?? 0;
        TopicId = hasMetadata ? PartitionMetadataFile.Read(disk, directory) : Guid.Empty;
    }

    /// <summary>The topic id, or an empty one if there is none.</summary>
    public Guid TopicId { get; private set; }

    /// <summary>Writes the topic id, unless the partition already has one.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Assign(Guid topicId)
    {
        if (TopicId == Guid.Empty && topicId != Guid.Empty)
        {
            PartitionMetadataFile.Write(_disk, _directory, topicId);
            TopicId = topicId;
            Volatile.Write(ref _isDurable, false);
        }
    }

    /// <summary>Called when the partition directory has been renamed.</summary>
    public void RelocateTo(string directory) => _directory = directory;

    /// <summary>
    /// Must be called before the first records are written. They may reach the disk without a flush, and without their topic id a new topic of the same name
    /// would adopt them.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void SyncTopicId()
    {
        if (!_hasSyncedId && TopicId != Guid.Empty)
        {
            PartitionMetadataFile.Sync(_disk, _directory);
            _disk.SyncDirectory(_directory);
            _hasSyncedId = true;
        }
    }

    /// <summary>
    /// Must be called before records are flushed. The name of <c>partition.metadata</c> also needs a sync of the partition directory, which the caller does.
    /// </summary>
    public void Sync()
    {
        if (Volatile.Read(ref _isDurable))
        {
            return;
        }

        Volatile.Write(ref _isDurable, true);
        try
        {
            if (!_hasSyncedId && TopicId != Guid.Empty)
            {
                PartitionMetadataFile.Sync(_disk, _directory);
            }

            _names?.Sync(_created);
        }
        catch (IOException)
        {
            Volatile.Write(ref _isDurable, false);
            throw;
        }
    }
}
