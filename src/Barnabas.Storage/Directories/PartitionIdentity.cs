using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Directories;

/// <summary>
/// The topic id of a partition's log. Without it, a new topic of the same name would adopt the records. A note holds the id until <c>partition.metadata</c> is
/// durable, so neither creating a partition nor writing to it waits for a sync. Thread-safe.
/// </summary>
internal sealed class PartitionIdentity
{
    private readonly IDisk _disk;
    private readonly LogNotes _notes;
    private readonly Lock _writing = new();
    private volatile string _directory;
    private bool _isWritten;

    /// <param name="disk">The disk that the directory is on.</param>
    /// <param name="directory">Path of the partition directory, which must exist.</param>
    /// <param name="notes">The notes in the directory.</param>
    /// <param name="hasMetadata">Whether the directory has a <c>partition.metadata</c> file.</param>
    public PartitionIdentity(IDisk disk, string directory, LogNotes notes, bool hasMetadata)
    {
        _disk = disk;
        _directory = directory;
        _notes = notes;
        Guid? noted = notes.Find(IsOfTopic)?.Id;
        TopicId = noted ?? (hasMetadata ? PartitionMetadataFile.Read(disk, directory) : Guid.Empty);
        _isWritten = noted is null || (hasMetadata && PartitionMetadataFile.Holds(disk, directory, TopicId));
    }

    /// <summary>The topic id, or an empty one if there is none.</summary>
    public Guid TopicId { get; private set; }

    public bool IsDurable => _notes.Find(IsOfTopic) is null;

    /// <summary>Gives the log its id. The caller has added the note.</summary>
    /// <exception cref="IOException">The disk failed or is full. <see cref="Sync"/> tries again.</exception>
    public void Assign(Guid topicId)
    {
        lock (_writing)
        {
            TopicId = topicId;
            _isWritten = false;
            Write();
        }
    }

    /// <summary>Writes <c>partition.metadata</c>, unless it has the id.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Write()
    {
        lock (_writing)
        {
            if (!_isWritten)
            {
                PartitionMetadataFile.Write(_disk, _directory, TopicId);
                _isWritten = true;
            }
        }
    }

    /// <summary>Makes the content of <c>partition.metadata</c> durable, and removes the note.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Sync(LogSyncer syncer)
    {
        if (!IsDurable && TopicId != Guid.Empty)
        {
            Write();
            syncer.Sync(Path.Combine(_directory, PartitionMetadataFile.FileName));
            _notes.Remove(IsOfTopic);
        }
    }

    /// <summary>Called when the partition directory has been renamed.</summary>
    public void RelocateTo(string directory) => _directory = directory;

    private static bool IsOfTopic(LogNote note) => note.Kind == NoteKind.Topic;
}
