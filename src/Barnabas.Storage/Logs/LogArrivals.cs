using System.Collections.Immutable;
using Barnabas.Protocol.Copying;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Notes when late records arrived, so that retention counts their age from then: see docs/design/storage.md. The time of
/// the segment's file cannot serve, because every copy, cut and recovery changes that. Changed under the append lock; read by any thread.
/// </summary>
internal sealed class LogArrivals(LogState state)
{
    private const long MinToleranceMs = 100;
    private const long MaxToleranceMs = TimeSpan.MillisecondsPerMinute;

    /// <summary>Where the log ended when the last note was written.</summary>
    private long _notedAt = -1;

    /// <summary>The arrivals that retention applies.</summary>
    public ArrivalTimes ForRetention => state.Config.KeepsLateRecords ? Times : default;

    /// <summary>Whether no flush of the log has synced the last note. The journal syncs no names, so it must not stand in for that flush.</summary>
    public bool HasUnsyncedNote => state.RecoveryPoint <= _notedAt;

    public IEnumerable<Arrival> All => state.Notes.Arrivals.Select(static note => new Arrival(note.Offset, note.TimeMs));

    private ArrivalTimes Times => new(state.Notes.Arrivals);

    /// <summary>How late a record may be without a note. Every record is a little late, and each note costs a sync of the directory.</summary>
    private long ToleranceMs => state.Config.RetentionMs is >= 0 and long retentionMs
        ? Math.Clamp(retentionMs / 100, MinToleranceMs, MaxToleranceMs)
        : MaxToleranceMs;

    /// <summary>Returns the arrival of the local segment that has an offset. Call this after reading the records, which follow their note.</summary>
    public Arrival? Of(long offset)
    {
        if (state.Notes.Arrivals.IsEmpty)
        {
            return null;
        }

        SegmentSet segments = state.Segments;
        int next = Math.Max(segments.Floor(offset), 0) + 1;
        return Times.Below(next < segments.Count ? segments[next].BaseOffset : long.MaxValue) is { } note
            ? new Arrival(note.Offset, note.TimeMs)
            : null;
    }

    /// <summary>Returns the arrival that a leader must note before it appends batches with this largest timestamp, if any.</summary>
    public Arrival? DueFor(long maxTimestamp, long now)
    {
        LogConfig config = state.Config;
        if (!config.KeepsLateRecords || (config.CleanupPolicy & CleanupPolicy.Delete) == 0)
        {
            return null;
        }

        long toleranceMs = ToleranceMs;

        // Compaction may remove the one record that makes a batch look recent.
        bool isLate = config.IsCompacted || now - maxTimestamp > toleranceMs;
        long baseOffset = state.Segments.Active.BaseOffset;
        return isLate && now - Times.TimeBelow(baseOffset + 1) > toleranceMs ? new Arrival(baseOffset, now) : null;
    }

    /// <summary>Returns the arrival of copied batches, unless the log has noted that time already.</summary>
    public Arrival? DueFor(Arrival? copied) =>
        copied is { } arrival && arrival.TimeMs > Times.TimeBelow(state.Segments.Active.BaseOffset + 1) ? arrival : null;

    /// <summary>
    /// Whether the arrival needs a new segment, because it would keep earlier records for too long: those of an earlier
    /// segment of the original, or those from more than <c>segment.ms</c> ago. Late timestamps may never advance that far.
    /// </summary>
    public bool ShouldRoll(Arrival arrival)
    {
        LogSegment active = state.Segments.Active;
        return active.Size > 0
            && (arrival.Offset > active.BaseOffset
                || arrival.TimeMs - NoteOf(active)?.From > state.Config.EffectiveSegmentMs - active.RollJitterMs);
    }

    /// <summary>Returns about when the active segment got its first record. Without a note, that record was on time.</summary>
    public long FirstOf(LogSegment active) =>
        NoteOf(active)?.From ?? Math.Max(active.FirstBatchTimestamp(), Times.TimeBelow(active.BaseOffset + 1));

    /// <summary>Notes an arrival for the active segment, before the records are written.</summary>
    /// <param name="timeMs">The time of the arrival.</param>
    /// <param name="isCopied">False on a leader, whose note reaches into the future if the directory gets too many notes.</param>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Note(long timeMs, bool isCopied)
    {
        LogSegment active = state.Segments.Active;

        // A cut or a reset leaves the notes of later segments behind.
        while (state.Notes.Arrivals is [.., var last] && last.Offset > active.BaseOffset)
        {
            state.Notes.Remove(last);
        }

        LogNote? old = NoteOf(active);
        long fromMs = active.Size == 0 ? timeMs : old?.From ?? Math.Min(timeMs, active.Created);
        long durationMs = isCopied ? 0 : state.Home?.ArrivalNotes.TakeTurn(state.Context.Uptime) ?? 0;
        long aheadMs = Math.Max(durationMs - ToleranceMs, 0);
        state.Notes.Replace(old, LogNote.OfArrival(active.BaseOffset, fromMs, timeMs + aheadMs));
        _notedAt = state.LogEndOffset;
    }

    /// <summary>Removes the notes that keep no segment any more.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void RemoveOutdated(long now)
    {
        ImmutableArray<LogNote> notes = state.Notes.Arrivals;
        for (int i = 0; i < notes.Length; i++)
        {
            bool isReplaced = i + 1 < notes.Length && SegmentOf(notes[i + 1]) == SegmentOf(notes[i]);
            if (isReplaced || (notes[i].Offset < state.Segments.First.BaseOffset && HasExpired(notes[i], now)))
            {
                state.Notes.Remove(notes[i]);
            }
        }
    }

    /// <summary>A note outlasts its segment, because later segments may rely on it. A time from a wrong clock must not hold those.</summary>
    private bool HasExpired(LogNote note, long now) =>
        note.TimeMs - now > TimeSpan.MillisecondsPerHour || (state.Config.RetentionMs >= 0 && now - note.TimeMs > state.Config.RetentionMs);

    private int SegmentOf(LogNote note) => Math.Max(state.Segments.Floor(note.Offset), 0);

    private LogNote? NoteOf(LogSegment active) =>
        Times.Below(active.BaseOffset + 1) is { } note && note.Offset == active.BaseOffset ? note : null;
}
