using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Remembers in which log directory the metadata has a log. The note travels with the log's files, so it tells a log that an
/// operator has moved from one that the broker has since replaced on another disk. Thread-safe.
/// </summary>
internal readonly struct LogHome(LogState state)
{
    public bool IsNoted => state.Notes.Of(NoteKind.Home) is not null;

    /// <summary>A log that an operator has copied over an older one has the notes of both.</summary>
    public bool WasIn(Guid directoryId) => state.Notes.All.Contains(LogNote.OfHome(directoryId));

    /// <summary>Whether this log has replaced its original while the broker led in an epoch.</summary>
    public bool WasMovedIn(int leaderEpoch) => state.Notes.Of(NoteKind.Moved)?.Offset == leaderEpoch;

    /// <summary>Call it for a copy that has its original's role and name. A full disk leaves no note.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void NoteMove()
    {
        lock (state.AppendLock)
        {
            if (state.Role is { IsLeader: true } role)
            {
                state.Notes.TryMove(NoteKind.Moved, role.Epoch);
            }
        }
    }

    /// <summary>Notes the directory that the log is in now. Touches the disk only if that is a change.</summary>
    public void Renew()
    {
        if (state.Home?.Meta?.DirectoryId is not { } id)
        {
            return;
        }

        LogNotes notes = state.Notes;
        LogNote current = LogNote.OfHome(id);
        if (notes.All.Contains(current) && notes.Find(IsOutdated) is null)
        {
            return;
        }

        lock (state.AppendLock)
        {
            // A failed disk goes offline. On a full disk, the note holds until the log is closed.
            state.Change(() =>
            {
                notes.Keep(current);
                notes.Remove(IsOutdated);
            });
        }

        bool IsOutdated(LogNote note) => note.Kind is NoteKind.Home or NoteKind.Moved && note != current;
    }
}
