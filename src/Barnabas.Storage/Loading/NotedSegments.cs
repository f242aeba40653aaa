using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>Finds out from the notes in a log directory where the entries of a journal belong. For one replay.</summary>
internal sealed class NotedSegments : IDisposable
{
    private readonly StorageContext _context;
    private readonly OrderedDictionary<Guid, SegmentFile> _segments = [];
    private readonly HashSet<Guid> _obsolete = [];
    private readonly HashSet<Guid> _followed = [];

    /// <summary>Also searches strays and the originals of moves, which get their records too.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public NotedSegments(LogDirectory directory, StorageContext context)
    {
        Directory = directory;
        _context = context;
        foreach (string folder in context.Disk.Directories(directory.DirectoryPath).Where(IsOfLog))
        {
            Search(folder);
        }
    }

    public LogDirectory Directory { get; }

    public IReadOnlyCollection<SegmentFile> All => _segments.Values;

    public SegmentFile? Find(Guid id) => _segments.GetValueOrDefault(id);

    /// <summary>Whether the segment of an id is the last of its log.</summary>
    public bool IsLast(Guid id) => !_followed.Contains(id);

    /// <summary>Whether the segment of an id has been sealed, cut or deleted on purpose.</summary>
    public bool IsObsolete(Guid id) => _obsolete.Contains(id);

    public void Dispose()
    {
        foreach (SegmentFile segment in All)
        {
            segment.Close();
        }
    }

    /// <summary>Other directories, such as lost+found, may not be readable.</summary>
    private static bool IsOfLog(string folder) => TopicPartition.TryParse(folder, out _)
        || folder.EndsWith(PartitionDirectoryName.Future, StringComparison.Ordinal)
        || folder.EndsWith(PartitionDirectoryName.Stray, StringComparison.Ordinal)
        || folder.EndsWith(PartitionDirectoryName.Deleted, StringComparison.Ordinal);

    private void Search(string folder)
    {
        string path = Path.Combine(Directory.DirectoryPath, folder);
        string[] names = _context.Disk.Files(path);
        var notes = new LogNotes(_context.Disk, path, names);
        bool hasRemovals = notes.VoidAbove is not null;
        foreach (LogNote note in names.Select(LogNote.ParseOfJournal).OfType<LogNote>())
        {
            string name = LogFileNames.Of(note.Offset, LogFileNames.Log);
            if (note.Kind == NoteKind.Released)
            {
                _obsolete.Add(note.Id);
            }
            else if (!names.Contains(name))
            {
                _obsolete.Add(note.Id);
                hasRemovals = true;
            }
            else if (!_segments.ContainsKey(note.Id) || TopicPartition.TryParse(folder, out _))
            {
                // An operator may have copied the directory, so a live log comes before a stray with the same note.
                _segments[note.Id] = new SegmentFile(_context.OpenFiles, Path.Combine(path, name));
                if (names.Any(other => LogFileNames.TryParse(other, LogFileNames.Log, out long offset) && offset > note.Offset))
                {
                    _followed.Add(note.Id);
                }
            }
        }

        if (hasRemovals)
        {
            // A killed process may have left the removal unsynced, and the segment must not come back without its entries.
            Directory.Syncer.SyncDirectory(path);
        }
    }
}
