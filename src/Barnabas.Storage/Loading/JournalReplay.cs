using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// Writes the entries of a journal that a crash has left into the segments whose notes name them, and then deletes the
/// journal. An entry only repeats bytes that its segment has had, so the order does not matter, and a crash at any step is
/// safe. Runs before any log of the directory is loaded. For one load.
/// </summary>
internal sealed class JournalReplay(LogDirectory directory, StorageContext context)
{
    private const string DamagedSuffix = ".damaged";
    private const string SkippedSuffix = ".skipped";

    private readonly IDisk _disk = context.Disk;
    private readonly string _path = directory.DirectoryPath;
    private readonly OrderedDictionary<Guid, SegmentFile> _segments = [];
    private readonly HashSet<SegmentFile> _written = [];
    private readonly HashSet<string> _filesWithRounds = [];
    private long _bytes;

    /// <summary>Whether other software has run since the crash. Our clean stop deletes the journal before it leaves its marker.</summary>
    private bool IsSkipped => directory.HadCleanShutdown;

    /// <param name="folders">The names of the directories in the log directory. Strays and the originals of moves get their records too.</param>
    /// <param name="threads">How many segments are synced at a time.</param>
    /// <exception cref="IOException">The disk failed or is full. The journal is then kept.</exception>
    public void Run(string[] folders, int threads)
    {
        string[] names = [.. _disk.Files(_path).Where(static name => JournalFile.IdOf(name) is not null)];
        if (names.Length == 0)
        {
            return;
        }

        List<string> damaged;
        try
        {
            Array.ForEach([.. folders.Where(IsOfLog)], FindSegments);
            damaged = _segments.Count == 0 && !IsSkipped ? [] : [.. names.Where(name => !TryReplay(name))];
            context.Threads.ForEach(_segments.Values.Where(_written.Contains), threads, segment => segment.Sync(directory.Syncer));
        }
        catch (AggregateException failures) when (failures.InnerException is IOException failure)
        {
            throw new IOException(failure.Message, failure);
        }
        catch (IOException full) when (full.IsDiskFull())
        {
            throw new IOException(
                $"The journal in {_path} has acknowledged records for which the disk has no room. Make room, but keep the "
                + "journal files, and start again.",
                full);
        }
        finally
        {
            Array.ForEach([.. _segments.Values], static segment => segment.Close());
        }

        List<string> skipped = IsSkipped ? [.. names.Except(damaged).Where(_filesWithRounds.Contains)] : [];
        damaged.ForEach(KeepDamaged);
        skipped.ForEach(name => StorageLog.JournalSkipped(context.Logger, _path, Keep(name, SkippedSuffix)));
        Array.ForEach([.. names.Except(damaged).Except(skipped)], name => _disk.DeleteFile(Path.Combine(_path, name)));

        // The load may cut segments, and the entries must not be replayed after that.
        directory.Syncer.SyncDirectory(_path);
        StorageLog.JournalReplayed(context.Logger, _path, _bytes, _written.Count);
    }

    /// <summary>Other directories, such as lost+found, may not be readable.</summary>
    private static bool IsOfLog(string folder) => TopicPartition.TryParse(folder, out _)
        || folder.EndsWith(PartitionDirectoryName.Future, StringComparison.Ordinal)
        || folder.EndsWith(PartitionDirectoryName.Stray, StringComparison.Ordinal)
        || folder.EndsWith(PartitionDirectoryName.Deleted, StringComparison.Ordinal);

    /// <summary>A segment that is gone stays gone.</summary>
    private void FindSegments(string folder)
    {
        string path = Path.Combine(_path, folder);
        string[] names = _disk.Files(path);
        var notes = new LogNotes(_disk, path, names);
        bool hasRemovals = notes.VoidAbove is not null;
        foreach (LogNote note in notes.All.Where(static note => note.Kind == NoteKind.Journal))
        {
            string name = LogFileNames.Of(note.Offset, LogFileNames.Log);
            if (!names.Contains(name))
            {
                hasRemovals = true;
            }
            else if (!_segments.ContainsKey(note.Id) || TopicPartition.TryParse(folder, out _))
            {
                // An operator may have copied the directory, so a live log comes before a stray with the same note.
                _segments[note.Id] = new SegmentFile(context.OpenFiles, Path.Combine(path, name));
            }
        }

        if (hasRemovals)
        {
            // A killed process may have left the removal unsynced, and the segment must not come back without its entries.
            directory.Syncer.SyncDirectory(path);
        }
    }

    /// <summary>
    /// Returns false if the file is damaged. A round is written only when the one before it is durable, so a crash cannot
    /// leave a good round after a bad one.
    /// </summary>
    private bool TryReplay(string name)
    {
        using IDiskFile file = _disk.Open(Path.Combine(_path, name), create: false);
        Guid id = JournalFile.IdOf(name)!.Value;
        var round = new JournalRound(context.Journal.BlockBytes);
        bool hasEnded = false;
        bool isWhole = true;
        for (int position = 0, length = (int)Math.Min(file.Length, 1 << 30); position < length;)
        {
            if (round.TryRead(file, id, position))
            {
                isWhole &= !hasEnded;
                _filesWithRounds.Add(name);
                Apply(round);
                position += round.Size;
            }
            else
            {
                hasEnded = true;
                position += context.Journal.BlockBytes;
            }
        }

        return isWhole;
    }

    /// <summary>Also writes bytes that seem to be there: after a failed sync, the page cache may have what the disk lacks.</summary>
    private void Apply(JournalRound round)
    {
        foreach ((Guid id, int position, ReadOnlyMemory<byte> bytes) in round.Entries())
        {
            if (_segments.TryGetValue(id, out SegmentFile? segment))
            {
                directory.Room.WithReserve(() => segment.Write(bytes.Span, position));
                _written.Add(segment);
                _bytes += bytes.Length;
            }
        }
    }

    /// <summary>Any log with a note may have had records in the damaged round.</summary>
    private void KeepDamaged(string name)
    {
        foreach (string folder in _segments.Values.Select(static segment => Path.GetDirectoryName(segment.Path)!))
        {
            directory.Room.WithReserve(() => new LogNotes(_disk, folder, names: []).NoteLost(true));
            directory.Syncer.SyncDirectory(folder);
        }

        StorageLog.JournalDamaged(context.Logger, Keep(name, DamagedSuffix), _segments.Count);
    }

    /// <summary>Renames a file so that no start replays or deletes it. Returns the new path.</summary>
    private string Keep(string name, string suffix)
    {
        string path = Path.Combine(_path, name);
        _disk.MoveFile(path, path + suffix);
        return path + suffix;
    }
}
