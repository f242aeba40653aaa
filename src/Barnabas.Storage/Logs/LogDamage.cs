using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Knows a log's holes, and the first segment in which this run has found a bad batch. A leader sends its files unchecked,
/// so it verifies batches only on suspicion, or if they are <see cref="UncheckedRecords"/>. Thread-safe.
/// </summary>
internal sealed class LogDamage(LogState state)
{
    private const int HeaderBufferBytes = 4096;

    private readonly LogState _state = state;
    private volatile LogSegment? _segment;
    private bool _isVerifying;
    private long _owed = -1;

    /// <summary>
    /// The offset from which the log has to be copied again, or null. It is the start of a segment, because the offsets
    /// within a damaged one cannot be trusted.
    /// </summary>
    public long? From
    {
        get
        {
            long? from = _segment is { } segment && Has(segment) ? segment.BaseOffset : null;
            foreach (LogNote note in _state.Notes.All)
            {
                if (IsHole(note))
                {
                    from = Math.Min(from ?? long.MaxValue, SegmentStartOf(note));
                }
            }

            return from;
        }
    }

    /// <summary>The high watermark before the cut, while the controller believes that the log still reaches it. Otherwise null.</summary>
    public long? Owed
    {
        get => Volatile.Read(ref _owed) is >= 0 and long offset ? offset : null;
        set => Volatile.Write(ref _owed, value ?? -1);
    }

    /// <summary>Whether the start found records missing, and the ISR has listed this replica beside another ever since.</summary>
    public bool IsWronglyInSync
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Whether this log had records in a hole of its leader's log at the last fetch, and so may have their only copy.</summary>
    public bool FillsHoleOfLeader
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>Called when a check of <see cref="UncheckedRecords"/> has found damage, in any role.</summary>
    public Action? OnFound { get; set; }

    /// <summary>Takes a fault among unchecked records. Returns false if a cut may have changed the file during the check.</summary>
    public bool TryReport(LogSegment segment, UncheckedRange range, int position, string fault)
    {
        lock (_state.AppendLock)
        {
            if (segment.Unchecked != range)
            {
                return false;
            }

            if (!Has(segment) || From <= segment.BaseOffset)
            {
                return true;
            }

            _segment = segment;
            var note = LogNote.OfSuspect(segment.BaseOffset);
            if (!_state.Notes.All.Contains(note))
            {
                // Without room for the note, the next start finds the damage in the background again.
                _state.Change(() => _state.Notes.Add(note));
            }
        }

        _state.Context.Report(new LogEvent.BadBatch(_state.TopicPartition, segment.Log.Path, position, fault));
        OnFound?.Invoke();
        return true;
    }

    /// <summary>Whether a segment is still part of the log.</summary>
    public bool Has(LogSegment segment)
    {
        SegmentSet segments = _state.Segments;
        return segments.Floor(segment.BaseOffset) is >= 0 and int index && segments[index] == segment;
    }

    /// <summary>Called when the log has been cut at <see cref="From"/>.</summary>
    public void Forget() => _segment = null;

    /// <summary>Whether damage has taken any offsets of a range, before others that are there.</summary>
    public bool HasHoleIn(long from, long end) => _state.Notes.All.Any(note => IsHole(note) && note.From < end && from < note.Offset);

    /// <summary>Whether a read from an offset could pass a hole. Compaction or a move may have put one inside a segment.</summary>
    public bool MaySkipHole(long offset)
    {
        foreach (LogNote note in _state.Notes.All)
        {
            if (IsHole(note) && offset < note.Offset && offset >= SegmentStartOf(note))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The holes that end after an offset, or null if there are none.</summary>
    public List<(long From, long End)>? HolesAfter(long offset)
    {
        List<(long From, long End)>? holes = null;
        foreach (LogNote note in _state.Notes.All)
        {
            if (IsHole(note) && offset < note.Offset)
            {
                holes ??= [];
                holes.Add((note.From, note.Offset));
            }
        }

        return holes;
    }

    /// <summary>Takes all holes of the leader's log, or null if that log has none or this replica leads.</summary>
    public void OnHolesOfLeader(List<(long From, long End)>? holes) => FillsHoleOfLeader = holes?.Exists(HasRecordsIn) == true;

    /// <summary>Called before this log replaces the one from which it was copied.</summary>
    public ErrorCode TakeHolesOf(LogDamage original)
    {
        FillsHoleOfLeader = original.FillsHoleOfLeader;
        return original.HolesAfter(0) is { } holes ? Note(holes) : ErrorCode.None;
    }

    /// <summary>Runs the append of a leader's batches. The holes that they pass are noted first, in case of a crash.</summary>
    public ErrorCode AppendAcross(List<(long From, long End)> holes, ReadOnlySpan<byte> batches, Func<ErrorCode> append)
    {
        long end = _state.LogEndOffset;
        long last = -1;
        while (BatchFrame.TryParse(batches, out BatchFrame frame) && frame.Size <= batches.Length)
        {
            last = frame.LastOffset;
            batches = batches[(int)frame.Size..];
        }

        var passed = holes.Where(hole => hole.End > end && hole.End <= last);
        ErrorCode error = Note([.. passed.Select(hole => (Math.Max(hole.From, end), hole.End))]);
        error = error != ErrorCode.None ? error : append();

        // Another leader may have the records of a hole that the append has not reached.
        ErrorCode undone = Change(() => _state.Notes.Remove(note => note.Kind == NoteKind.Hole && note.Offset > _state.LogEndOffset));
        return error != ErrorCode.None ? error : undone;
    }

    /// <summary>Checks about so many bytes from an offset on, in the background, while this replica leads an epoch.</summary>
    public void Verify(long offset, int bytes, int leaderEpoch, Action onDamage)
    {
        if (From <= offset || Interlocked.Exchange(ref _isVerifying, true))
        {
            return;
        }

        _state.InBackground("Verifying records", () =>
        {
            try
            {
                _state.Guarded(() => Scan(offset, bytes, leaderEpoch, onDamage));
            }
            finally
            {
                Volatile.Write(ref _isVerifying, false);
            }
        });
    }

    /// <summary>The headers come first, and one more of them, so that a damaged length does not decide how much is read.</summary>
    private static (long Position, string Fault)? FaultIn(LogSegment segment, IDiskFile file, int start, long end, int leaderEpoch)
    {
        int size = segment.Size;
        var frames = new BatchFrameReader(file, start, size, stackalloc byte[HeaderBufferBytes]);
        long next = segment.BaseOffset;
        while (frames.NextPosition < size && frames.Position < end)
        {
            if (!frames.MoveNext())
            {
                return (frames.NextPosition, "no whole batch begins there");
            }

            // The checksum covers neither field.
            if (frames.Current.BaseOffset < next || frames.Current.LeaderEpoch > leaderEpoch)
            {
                return (frames.Position, "the batch has an impossible offset or leader epoch");
            }

            next = frames.Current.LastOffset + 1;
        }

        var batches = new SegmentScanner(file, start, frames.Position < end ? frames.NextPosition : frames.Position, new ScanBuffer());
        while (batches.MoveNext() && batches.CheckBatch())
        {
        }

        return batches.Fault is { } fault ? (batches.Position, fault) : null;
    }

    private ErrorCode Note(List<(long From, long End)> holes) =>
        Change(() => holes.ForEach(hole => _state.Notes.NoteHole(hole.From, hole.End)));

    private ErrorCode Change(Action change)
    {
        lock (_state.AppendLock)
        {
            return _state.Change(change);
        }
    }

    private bool HasRecordsIn((long From, long End) range)
    {
        long from = Math.Max(range.From, _state.LocalStart);
        long end = Math.Min(range.End, _state.LogEndOffset);
        return from < end && !_state.Notes.All.Any(note => IsHole(note) && note.From <= from && end <= note.Offset);
    }

    private bool IsHole(LogNote note) =>
        note.Kind == NoteKind.Hole && note.Offset > _state.LocalStart && note.Offset <= _state.LogEndOffset;

    private long SegmentStartOf(LogNote hole)
    {
        SegmentSet segments = _state.Segments;
        return segments[Math.Max(segments.Floor(hole.From), 0)].BaseOffset;
    }

    /// <summary>Like a read, it goes on to the next segment if compaction has left none of the wanted batches in one.</summary>
    private void Scan(long offset, int bytes, int leaderEpoch, Action onDamage)
    {
        SegmentSet segments = _state.Segments;
        foreach (LogSegment segment in segments.All[Math.Max(segments.Floor(offset), 0)..])
        {
            if (!segment.Log.TryAcquire(out IDiskFile file))
            {
                return;
            }

            try
            {
                segment.TryFind(offset, file, segment.Size, out SegmentPosition first);
                if (first.Position >= segment.Size)
                {
                    continue;
                }

                long end = (long)first.Position + Math.Max(bytes, 1);
                if (FaultIn(segment, file, first.Position, end, leaderEpoch) is var (position, fault) && TryMark(segment, leaderEpoch))
                {
                    _state.Context.Report(new LogEvent.BadBatch(_state.TopicPartition, segment.Log.Path, position, fault));
                    onDamage();
                }

                return;
            }
            finally
            {
                segment.Log.Release();
            }
        }
    }

    /// <summary>In another role, a truncation may have changed the file during the scan.</summary>
    private bool TryMark(LogSegment segment, int leaderEpoch)
    {
        lock (_state.AppendLock)
        {
            if (_state.Role != new LogRole(IsLeader: true, leaderEpoch) || !Has(segment) || From <= segment.BaseOffset)
            {
                return false;
            }

            _segment = segment;
            return true;
        }
    }
}
