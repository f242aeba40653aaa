using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// Writes the entries of a journal that a crash has left into the segments whose notes name them, and then deletes the
/// journal. A file is kept unless all its entries were applied or are known to be obsolete. An entry only repeats bytes
/// that its segment has had, so the order does not matter, and a crash at any step is safe. Runs before any log of any
/// directory is loaded. For one replay.
/// </summary>
/// <param name="directory">The log directory with the journal.</param>
/// <param name="all">All log directories of the node. An operator may have moved a partition to another.</param>
/// <param name="context">The storage's services.</param>
internal sealed class JournalReplay(LogDirectory directory, IReadOnlyList<LogDirectory> all, StorageContext context)
{
    private const string DamagedSuffix = ".damaged";
    private const string SkippedSuffix = ".skipped";

    private readonly IDisk _disk = context.Disk;
    private readonly string _path = directory.DirectoryPath;

    /// <summary>The journal's own directory comes first. The others are searched only if that lacks a note.</summary>
    private readonly List<NotedSegments> _places = [];
    private readonly OrderedDictionary<Guid, (SegmentFile Segment, LogDirectory Directory)> _written = [];

    /// <summary>The ids of the segments that other software has changed since the crash.</summary>
    private readonly HashSet<Guid> _changed = [];
    private long _bytes;

    /// <exception cref="IOException">The disk failed or is full. The journal is then kept.</exception>
    public ReplayReport Run()
    {
        JournalFileName[] names = [.. _disk.Files(_path).Select(JournalFileName.Parse).OfType<JournalFileName>()];
        if (names.Length == 0)
        {
            return new ReplayReport(_path, Bytes: 0, Segments: 0, KeptFiles: []);
        }

        List<string> kept = [];
        foreach (Outcome outcome in ApplyAll(names))
        {
            if (Conclude(outcome) is { } path)
            {
                kept.Add(path);
            }
        }

        // The load may cut segments, and the entries must not be replayed after that.
        directory.Syncer.SyncDirectory(_path);
        StorageLog.JournalReplayed(context.Logger, _path, _bytes, _written.Count);
        return new ReplayReport(_path, _bytes, _written.Count, kept) { Notes = _written.Keys.ToHashSet() };
    }

    private Outcome[] ApplyAll(JournalFileName[] names)
    {
        try
        {
            _places.Add(new NotedSegments(directory, context));
            JournalReader[] files = Array.ConvertAll(names, name => new JournalReader(_disk, _path, name, context.Journal.BlockBytes));
            if (WasOpenToOthers(names))
            {
                Array.ForEach(files, FindChanges);
            }

            Outcome[] outcomes = Array.ConvertAll(files, Apply);
            context.Threads.ForEachOnDisk(
                _written.Values, context.MaxSyncsAtOnce, static written => written.Segment.Sync(written.Directory.Syncer));
            return outcomes;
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
            _places.ForEach(static place => place.Dispose());
        }
    }

    /// <summary>Our clean stop deletes the journal before it lowers the guard or leaves its marker. Format 10 had no guard.</summary>
    private bool WasOpenToOthers(JournalFileName[] names)
    {
        bool hadGuard = directory.Meta is not null && names.Any(static name => !name.IsOfFormat10);
        return directory.HadCleanShutdown || (hadGuard && !JournalGuard.IsRaised(_disk, _path));
    }

    /// <summary>
    /// Finds the segments that contradict an entry. A power cut leaves only zeros or a shorter file. Even that is no longer
    /// repaired in a log that has been continued or closed since.
    /// </summary>
    private void FindChanges(JournalReader file)
    {
        foreach ((Guid id, int position, ReadOnlyMemory<byte> bytes) in file.Entries())
        {
            if (PlaceOf(id) is { } place && place.Find(id) is { } segment)
            {
                byte[] found = new byte[bytes.Length];
                using SegmentFile.Use use = segment.Open();
                use.File.Read(found, position);
                bool mayLackBytes = place.IsLast(id) && !place.Directory.HadCleanShutdown;
                if (!Agree(bytes.Span, found, mayLackBytes))
                {
                    _changed.Add(id);
                }
            }
        }
    }

    private static bool Agree(ReadOnlySpan<byte> entry, ReadOnlySpan<byte> found, bool mayLackBytes)
    {
        for (int i = 0; i < entry.Length; i++)
        {
            if (found[i] != entry[i] && !(mayLackBytes && found[i] == 0))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Also writes bytes that seem to be there: after a failed sync, the page cache may have what the disk lacks.</summary>
    private Outcome Apply(JournalReader file)
    {
        HashSet<Guid> all = [];
        HashSet<Guid> unapplied = [];
        foreach ((Guid id, int position, ReadOnlyMemory<byte> bytes) in file.Entries())
        {
            all.Add(id);
            if (_changed.Contains(id) || PlaceOf(id) is not { } place)
            {
                unapplied.Add(id);
            }
            else if (place.Find(id) is { } segment)
            {
                place.Directory.Room.WithReserve(() => segment.Write(bytes.Span, position));
                _written.TryAdd(id, (segment, place.Directory));
                _bytes += bytes.Length;
            }
        }

        return new Outcome(file.Path, file.IsDamaged, all, unapplied);
    }

    /// <summary>Returns the directory that knows an id, if any.</summary>
    private NotedSegments? PlaceOf(Guid id)
    {
        if (_places.Count == 1 && !Knows(_places[0]))
        {
            _places.AddRange(all.Where(other => other != directory && other.IsOnline).Select(other => new NotedSegments(other, context)));
        }

        return _places.Find(Knows);

        bool Knows(NotedSegments place) => place.Find(id) is not null || place.IsObsolete(id);
    }

    /// <summary>Deletes a file, or renames it so that no start replays or deletes it. Returns the new path then.</summary>
    private string? Conclude(Outcome outcome)
    {
        if (!outcome.IsDamaged && outcome.Unapplied.Count == 0)
        {
            _disk.DeleteFile(outcome.Path);
            return null;
        }

        string kept = outcome.Path + (outcome.IsDamaged ? DamagedSuffix : SkippedSuffix);
        if (outcome.IsDamaged)
        {
            NoteLosses();
            StorageLog.JournalDamaged(context.Logger, kept, _places[0].All.Count);
        }
        else if (directory.HadCleanShutdown || outcome.Unapplied.Overlaps(_changed))
        {
            StorageLog.JournalSkipped(context.Logger, _path, kept);
        }
        else
        {
            StorageLog.JournalUnapplied(context.Logger, kept, outcome.Unapplied.Count);
        }

        RecordPlaces(outcome);
        _disk.MoveFile(outcome.Path, kept);
        return kept;
    }

    /// <summary>A full disk must not stop the start. A reader of the kept file then finds the partitions by their content.</summary>
    private void RecordPlaces(Outcome outcome)
    {
        byte[] places = JournalPlaces.Format(
            from id in outcome.All.Order()
            where PlaceOf(id) is not null
            select (id, Path.GetDirectoryName(PlaceOf(id)?.Find(id)?.Path)));
        if (places.Length == 0)
        {
            return;
        }

        try
        {
            directory.Room.WithReserve(() => directory.Syncer.Replace(JournalPlaces.PathOf(outcome.Path), places));
        }
        catch (IOException full) when (full.IsDiskFull())
        {
            StorageLog.JournalPlacesUnsaved(context.Logger, outcome.Path);
        }
    }

    /// <summary>Any log with a note may have had records in the damaged round.</summary>
    private void NoteLosses()
    {
        IEnumerable<string> folders = _places[0].All.Select(static segment => Path.GetDirectoryName(segment.Path)!).Distinct();
        context.Threads.ForEachOnDisk(folders, context.MaxSyncsAtOnce, folder =>
        {
            directory.Room.WithReserve(() => new LogNotes(_disk, folder, names: []).NoteLost(true));
            directory.Syncer.SyncDirectory(folder);
        });
    }

    /// <param name="Path">The journal file.</param>
    /// <param name="IsDamaged">Whether the file has lost a durable round.</param>
    /// <param name="All">The ids of all its entries.</param>
    /// <param name="Unapplied">The ids of the entries that were neither applied nor obsolete.</param>
    private sealed record Outcome(string Path, bool IsDamaged, HashSet<Guid> All, HashSet<Guid> Unapplied);
}
