using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Notes the leader epochs of deleted records, because a later leader may have other records at the same offsets. Each note
/// precedes its deletion, and counts only once the log starts at its offset. Changed under the append lock.
/// </summary>
internal sealed class DeletionNotes(LogState state)
{
    /// <summary>A note for which a full disk had no room.</summary>
    private LogNote? _unwritten;

    /// <inheritdoc cref="NoteKind.Below"/>
    public LogNote? Below => state.Notes.Of(NoteKind.Below);

    /// <summary>How far the leader of an epoch has deleted, while this follower applies a response that says so.</summary>
    public (int LeaderEpoch, long DeletedBelow)? OfLeader { get; set; }

    /// <summary>The note of this log's own deletion of uncommitted records, while the log is empty.</summary>
    public LogNote? DroppedEnd => AtEnd(NoteKind.Dropped);

    /// <summary>The leader epoch in which this empty log got its end offset: by starting over, or by losing its last record to retention.</summary>
    public int? EmptiedInEpoch => DroppedEnd is null && (AtEnd(NoteKind.Emptied) ?? AtEnd(NoteKind.Below)) is { Epoch: >= 0 } note
        ? note.Epoch
        : null;

    /// <summary>Notes that a leader has deleted the records below an offset. Called before the log start moves.</summary>
    public void NoteBelow(long offset)
    {
        if (state.Home is not null && offset > (Below?.Offset ?? 0))
        {
            // A follower that has started over knows no epoch. Its leader's would also cover records written after the deletion.
            int epoch = At(NoteKind.Dropped, offset)?.Epoch ?? state.Epochs.EpochOf(offset - 1);
            state.Notes.TryMove(NoteKind.Below, offset, epoch);
        }
    }

    /// <summary>
    /// Called before the log start rises to an offset. Keeps the epoch by which a later leader sees that an empty log has
    /// diverged. A disk without room for the note does not stop the deletion.
    /// </summary>
    public void NoteLastEpoch(long start)
    {
        state.Notes.Remove(note => note.IsOfStart && note.Offset == start);
        if (state.Epochs.EpochOf(start - 1) is not (>= 0 and int epoch))
        {
            return;
        }

        if (start > state.HighWatermark)
        {
            TryKeep(new LogNote(NoteKind.Dropped, start, From: state.HighWatermark, Epoch: epoch));
        }
        else if (start == state.LogEndOffset && state.Home is not null && Below?.Offset != start)
        {
            TryKeep(new LogNote(NoteKind.Emptied, start, From: state.DeletedBelow, Epoch: epoch));
        }
    }

    /// <summary>Notes that the leader of an epoch empties this follower at an offset. Does nothing without an epoch.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void NoteEmptied(long end, int? leaderEpoch)
    {
        if (end > 0 && leaderEpoch is { } epoch)
        {
            ForgetIfContradicted(end, epoch);
            var note = new LogNote(NoteKind.Emptied, end, From: Math.Min(state.DeletedBelow, end), Epoch: epoch);
            state.WithReserve(() => state.Notes.Replace(state.Notes.Find(old => old.IsOfStart && old.Offset == end), note));
        }
    }

    /// <summary>Called after the log start has moved.</summary>
    public void RemoveOutdated() =>
        state.Notes.Remove(note => note.IsOfStart && note.Offset != state.LogStartOffset);

    /// <summary>Writes the note that a full disk has refused, if that note still counts.</summary>
    public void Retry()
    {
        if (_unwritten is { } note && state.Notes.All.Contains(note))
        {
            TryKeep(note);
        }
    }

    /// <summary>Takes the notes of the log that this one replaces.</summary>
    public void CopyFrom(LogState original)
    {
        state.Notes.Remove(static note => note.IsOfStart || note.Kind == NoteKind.Below);
        foreach (LogNote note in original.Notes.All.Where(static note => note.IsOfStart || note.Kind == NoteKind.Below))
        {
            TryKeep(note);
        }
    }

    /// <summary>
    /// A deletion that goes further than the leader's may be of another history. It goes before the log is emptied, because
    /// no leader contradicts it again afterwards. A tiered log keeps its start in a note.
    /// </summary>
    private void ForgetIfContradicted(long end, int leaderEpoch)
    {
        if (OfLeader is { } leader && leader.LeaderEpoch == leaderEpoch
            && state.Notes.Start is null && Math.Min(state.DeletedBelow, end) > leader.DeletedBelow)
        {
            state.Notes.Remove(static note => note.Kind == NoteKind.Below);
            state.DeletedBelow = 0;
        }
    }

    private void TryKeep(LogNote note)
    {
        try
        {
            state.WithReserve(() => state.Notes.Keep(note));
            _unwritten = null;
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            _unwritten = note;
        }
    }

    private LogNote? AtEnd(NoteKind kind) => state.LogEndOffset is var end && end == state.LogStartOffset ? At(kind, end) : null;

    /// <summary>Runs for every fetch of an empty log, so it allocates nothing.</summary>
    private LogNote? At(NoteKind kind, long offset)
    {
        foreach (LogNote note in state.Notes.All)
        {
            if (note.Kind == kind && note.Offset == offset)
            {
                return note;
            }
        }

        return null;
    }
}
