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
            Outcome[] outcomes = Array.ConvertAll(names, Apply);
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

    private Outcome Apply(JournalFileName name)
    {
        var outcome = new Outcome(Path.Combine(_path, name.ToString()), MayHaveBeenPassedBy(name));
        using IDiskFile file = _disk.Open(outcome.Path, create: false);
        var round = new JournalRound(context.Journal.BlockBytes, name.IsOfFormat10);
        int firstBad = int.MaxValue;
        for (int position = 0, length = (int)Math.Min(file.Length, 1 << 30); position < length;)
        {
            if (round.TryRead(file, name.Id, position))
            {
                // A crash can tear only the rounds that were not durable yet.
                outcome.IsDamaged |= round.DurableBelow > firstBad;
                ApplyEntries(round, outcome);
                position += round.Size;
            }
            else
            {
                firstBad = Math.Min(firstBad, position);
                position += context.Journal.BlockBytes;
            }
        }

        return outcome;
    }

    /// <summary>
    /// Whether other software may have changed the segments since the crash. Our clean stop deletes the journal before it
    /// lowers the guard or leaves its marker.
    /// </summary>
    private bool MayHaveBeenPassedBy(JournalFileName name) =>
        name.IsOfFormat10 || directory.Meta is null ? directory.HadCleanShutdown : !JournalGuard.IsRaised(_disk, _path);

    /// <summary>Also writes bytes that seem to be there: after a failed sync, the page cache may have what the disk lacks.</summary>
    private void ApplyEntries(JournalRound round, Outcome outcome)
    {
        foreach ((Guid id, int position, ReadOnlyMemory<byte> bytes) in round.Entries())
        {
            if (outcome.WasPassedBy || PlaceOf(id) is not { } place)
            {
                outcome.Unapplied.Add(id);
            }
            else if (place.Find(id) is { } segment)
            {
                place.Directory.Room.WithReserve(() => segment.Write(bytes.Span, position));
                _written.TryAdd(id, (segment, place.Directory));
                _bytes += bytes.Length;
            }
        }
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
        else if (outcome.WasPassedBy)
        {
            StorageLog.JournalSkipped(context.Logger, _path, kept);
        }
        else
        {
            StorageLog.JournalUnapplied(context.Logger, kept, outcome.Unapplied.Count);
        }

        _disk.MoveFile(outcome.Path, kept);
        return kept;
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

    /// <summary>What one file had.</summary>
    private sealed record Outcome(string Path, bool WasPassedBy)
    {
        public bool IsDamaged { get; set; }

        /// <summary>The ids of the entries that were neither applied nor obsolete.</summary>
        public HashSet<Guid> Unapplied { get; } = [];
    }
}
