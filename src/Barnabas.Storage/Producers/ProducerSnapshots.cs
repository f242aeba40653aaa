using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Producers;

/// <summary>
/// The <c>.snapshot</c> files of a log: one at the base offset of every segment except the first, and one at the end of the log after a clean shutdown or a
/// recovery. Guarded by the log's append lock.
/// </summary>
internal sealed class ProducerSnapshots
{
    private readonly IDisk _disk;
    private readonly ILogger _logger;
    private readonly SortedSet<long> _offsets = [];
    private volatile string _directory;
    private long _lastTaken;

    public ProducerSnapshots(IDisk disk, string directory, ILogger logger)
    {
        _disk = disk;
        _directory = directory;
        _logger = logger;
    }

    /// <summary>Finds the snapshots among the names of the files in the directory.</summary>
    public void Scan(IEnumerable<string> names)
    {
        _offsets.Clear();
        foreach (string name in names)
        {
            if (LogFileNames.TryParse(name, LogFileNames.Snapshot, out long offset))
            {
                _offsets.Add(offset);
            }
        }
    }

    /// <summary>Writes the state as of its end offset. Returns false if that snapshot already exists.</summary>
    public bool Take(ProducerStateManager producers)
    {
        long offset = producers.MapEndOffset;
        if (offset <= _lastTaken)
        {
            return false;
        }

        using (IDiskFile file = _disk.Open(PathOf(offset), create: true))
        {
            byte[] bytes = producers.Snapshot(hasAllBatches: true);
            file.SetLength(bytes.Length);
            file.Write(bytes, 0);
        }

        _offsets.Add(offset);
        _lastTaken = offset;
        return true;
    }

    /// <summary>Flushes the snapshot at an offset, if it still exists. Needs no lock.</summary>
    public void Sync(LogSyncer syncer, long offset)
    {
        try
        {
            syncer.Sync(PathOf(offset));
        }
        catch (FileNotFoundException)
        {
            // It was deleted, or renamed for deletion.
        }
    }

    /// <summary>Returns the entries of the snapshot at an offset, or null if it is missing or damaged. Changes nothing, and needs no lock.</summary>
    public List<ProducerStateEntry>? Read(long offset)
    {
        try
        {
            var entries = new List<ProducerStateEntry>();
            return ProducerSnapshotFile.TryRead(_disk.ReadFile(PathOf(offset)), entries, out _) ? entries : null;
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Loads the latest valid snapshot at or below an offset. Without one, the state starts empty at <paramref name="logStartOffset"/>.</summary>
    public void LoadLatest(ProducerStateManager producers, long logStartOffset, long maxOffset)
    {
        foreach (long offset in _offsets.GetViewBetween(Math.Min(logStartOffset, maxOffset), maxOffset).Reverse().ToArray())
        {
            var entries = new List<ProducerStateEntry>();
            if (ProducerSnapshotFile.TryRead(_disk.ReadFile(PathOf(offset)), entries, out string fault))
            {
                producers.Load(entries, offset);
                _lastTaken = offset;
                return;
            }

            StorageLog.CorruptSnapshot(_logger, PathOf(offset), fault);
            Delete(offset);
        }

        producers.Clear(logStartOffset);
        _lastTaken = Math.Min(logStartOffset, maxOffset);
    }

    /// <summary>Deletes snapshots outside of (after, logEndOffset].</summary>
    public void DeleteOutside(long after, long logEndOffset)
    {
        foreach (long offset in _offsets.Where(offset => offset <= after || offset > logEndOffset).ToArray())
        {
            Delete(offset);
        }
    }

    /// <summary>Deletes snapshots that do not belong to a segment, except for the one that a clean shutdown leaves at the end of the log.</summary>
    public void DeleteStray(SegmentSet segments)
    {
        long newest = _offsets.Count == 0 ? -1 : _offsets.Max;
        var bases = new HashSet<long>();
        foreach (LogSegment segment in segments.All)
        {
            bases.Add(segment.BaseOffset);
        }

        foreach (long offset in _offsets.Where(offset => !bases.Contains(offset) && (offset != newest || offset < segments.Active.BaseOffset)).ToArray())
        {
            Delete(offset);
        }
    }

    /// <summary>Deletes all snapshots, because the log starts over, perhaps at a lower offset.</summary>
    public void DeleteAll()
    {
        DeleteOutside(long.MaxValue, long.MaxValue);
        _lastTaken = 0;
    }

    /// <summary>Marks the snapshot at an offset for later deletion by renaming it. Returns its new path, or null if there is none or it is in use.</summary>
    public string? MarkDeleted(long offset)
    {
        if (!_offsets.Remove(offset))
        {
            return null;
        }

        string path = PathOf(offset);
        if (!_disk.FileExists(path))
        {
            return null;
        }

        try
        {
            _disk.MoveFile(path, path + LogFileNames.Deleted);
            return path + LogFileNames.Deleted;
        }
        catch (FileInUseException)
        {
            // The snapshot is still valid. Keep track of it, so that a truncation or the next start deletes it.
            _offsets.Add(offset);
            return null;
        }
    }

    public void RelocateTo(string directory) => _directory = directory;

    private void Delete(long offset)
    {
        _disk.DeleteFile(PathOf(offset));
        _offsets.Remove(offset);
    }

    private string PathOf(long offset) => LogFileNames.Of(_directory, offset, LogFileNames.Snapshot);
}
