using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// Decides which logs of a directory keep their journal's note at a start, and so need no sync before their next round.
/// That takes proof that the active segment is durable with its names. For one load of a directory. Thread-safe.
/// </summary>
/// <param name="replayed">See <see cref="ReplayReport.Notes"/>.</param>
internal sealed class JournalContinuation(IReadOnlySet<Guid> replayed)
{
    private readonly HashSet<Guid> _taken = [];

    /// <summary>
    /// Whether the replay has made a loaded log durable. An entry proves that the names were durable when it was written,
    /// but not that later changes of names are, such as the removal of a snapshot by this load.
    /// </summary>
    /// <param name="note">The note of the log's active segment.</param>
    /// <param name="notes">All notes of the log.</param>
    /// <param name="names">The files that the load has found.</param>
    /// <param name="end">The log end offset.</param>
    public bool HasReplayed(LogNote note, LogNotes notes, IEnumerable<string> names, long end)
    {
        return replayed.Contains(note.Id) && notes.Arrivals.IsEmpty && !names.Any(IsBeyondEnd);

        bool IsBeyondEnd(string name) => LogFileNames.TryParseOffset(name, out long offset) && offset > end && LogNote.Parse(name) is null;
    }

    /// <summary>
    /// Returns false if another log has a note with the same id, because an operator has copied its directory. The note is
    /// then removed for good, since a replay could not tell the two logs apart.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool TryTake(LogNote note, LogNotes notes, string directory, LogSyncer syncer)
    {
        lock (_taken)
        {
            if (_taken.Add(note.Id))
            {
                return true;
            }
        }

        notes.Remove(note);
        syncer.SyncDirectory(directory);
        return false;
    }
}
