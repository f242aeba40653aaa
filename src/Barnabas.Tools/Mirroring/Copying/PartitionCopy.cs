using Barnabas.Client;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Messages;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>
/// Decides what is appended to one partition's copy, what is deleted from it, and when it is held. It has no I/O and no clock.
/// It is replaced when its topic's ids or action change. Thread-safe, because the mirror's loop and a lane both call it.
/// </summary>
internal sealed class PartitionCopy(TopicPartition partition, TopicPlan plan, MirrorTiming timing)
{
    private readonly Lock _gate = new();
    private volatile Cursor? _cursor;
    private volatile MirrorProgress? _progress;

    // What is known to be in the copy. The position is above the end if aborted batches lie in between.
    private long _end;
    private long _position;
    private long _copyStart;
    private long _sourceStart;

    /// <summary>When the source was last asked for records and turned out to be the one that was checked.</summary>
    private long _confirmedMs = -1;
    private long? _shortSinceMs;
    private long _emptyAtMs;
    private long? _openTransaction;

    /// <summary>That of the last accepted check.</summary>
    private volatile SourceTerm? _term;
    private volatile SourceTerm? _comparedTerm;

    /// <summary>An end that the source had, and when. Under steady writes the newest end is never reached, but this one is.</summary>
    private (long End, long WallMs)? _goal;

    public TopicPartition Partition => partition;

    public TopicPlan Plan { get; set; } = plan;

    public Leader SourceLeader => Plan.Source!.Leaders[partition.Partition];

    /// <summary>Null while the partition must not be fetched.</summary>
    public Cursor? Cursor => _cursor;

    /// <summary>A clause that says why the partition is held; null if it is not.</summary>
    public string? Hold => _progress?.LastingHold ?? Plan.Reason;

    /// <summary>A sentence about the last error, until the partition makes progress again.</summary>
    public string? Trouble { get; private set; }

    public bool NeedsCheck => Hold is null && _cursor is null;

    /// <summary>Whether the last check has shown that the source still has the history that was copied.</summary>
    public bool IsTrusted => Hold is null && EndIfReached(0, afterMs: -1) is not null;

    /// <summary>The source's end when it was last listed.</summary>
    public long? ListedEnd { get; private set; }

    /// <summary>Null before the first check.</summary>
    public SourceTerm? Term => _term;

    /// <summary>Whether this process has yet to compare the keys in the present term. Only that rules out every loss.</summary>
    public bool HasUncomparedKeys => Plan.IsCompacted && _comparedTerm != _term;

    public CopyAppend Append(CopyBatches? batches) => new(partition, Plan.Copy!.Id, Plan.Copy.Mirror!, batches);

    /// <summary>Returns the progress to record; null before the first check.</summary>
    public MirrorProgress? Report()
    {
        lock (_gate)
        {
            string? waiting = _openTransaction is { } offset ? $"a transaction is open in the source from offset {offset}" : null;
            return _progress is null ? null : _progress with
            {
                Lag = ListedEnd is { } end ? Math.Max(0, end - Math.Max(_progress.End, _position)) : _progress.Lag,
                Note = Plan.Reason ?? Trouble ?? waiting,
                IsPaused = Plan.Reason is not null,
                OffsetsMs = _progress.OffsetsMs ?? 0,
            };
        }
    }

    /// <summary>Adds what the mirror knows beyond this partition to the progress, if there is any yet.</summary>
    public void Amend(Func<MirrorProgress, MirrorProgress> change)
    {
        lock (_gate)
        {
            _progress = _progress is null ? null : change(_progress);
        }
    }

    public void OnEndListed(long end)
    {
        lock (_gate)
        {
            ListedEnd = end;
            _progress = _progress is null ? null : _progress with { SourceEnd = Math.Max(_progress.SourceEnd, end) };
        }
    }

    /// <summary>Takes the result of comparing the keys, with the progress and the term at the comparison's start.</summary>
    public void OnKeysCompared(MirrorProgress before, SourceTerm? term, string? difference)
    {
        lock (_gate)
        {
            if (before.Epoch != _progress!.Epoch)
            {
                return;
            }

            if (difference is null)
            {
                _comparedTerm = term;
                _progress = _progress with
                {
                    VerifiedEnd = Math.Max(_progress.VerifiedEnd, before.MayLackTombstones ? before.End : 0),
                    ClearedDoubt = Math.Max(_progress.ClearedDoubt, before.Doubt),
                };
            }
            else
            {
                HoldFor($"it has missed a tombstone that the source removed after delete.retention.ms, or the source has lost records: {difference}");
            }
        }
    }

    /// <summary>Learns what an earlier run, another run or <c>rejoin</c> has recorded.</summary>
    public void Merge(MirrorProgress? stored)
    {
        lock (_gate)
        {
            if (stored?.TopicId == Plan.Copy!.Id)
            {
                if (stored.Epoch > _progress?.Epoch || stored.LastingHold is not null)
                {
                    Distrust();
                    _shortSinceMs = null;
                }

                // When a copy began says nothing about when it was complete.
                MirrorProgress own = _progress ?? stored;
                _progress = own.Merge(stored);
                if (own.Epoch == stored.Epoch && own.WasComplete != stored.WasComplete)
                {
                    _progress = _progress with { SinceMs = own.WasComplete ? own.SinceMs : stored.SinceMs };
                }
            }

            if (Plan.Action == TopicAction.Hold)
            {
                _progress ??= new MirrorProgress(Plan.Copy.Id, 0, 0);

                // Without topic ids, a topic of the same name could not be told from the one that was copied.
                if (Plan.Source is null && Plan.Copy.Mirror!.SourceTopic == Guid.Empty)
                {
                    HoldFor(Plan.Reason!);
                }
            }
        }
    }

    /// <summary>Returns whether copying may begin, once the progress that this changes has been recorded.</summary>
    public bool Accept(PartitionCheck check)
    {
        lock (_gate)
        {
            bool isUnrecorded = _progress is null or { SinceMs: 0, End: 0 };
            _progress ??= new MirrorProgress(Plan.Copy!.Id, 0, 0);
            if (FindHold(check, isUnrecorded) is { } reason)
            {
                HoldFor(reason);
                return false;
            }

            if (check.SourceStableEnd < check.CopyEnd)
            {
                _shortSinceMs ??= check.At.ElapsedMs;
                Fail($"The source's {partition} ends at offset {check.SourceStableEnd}, "
                    + $"but the mirror topic's partition at {check.CopyEnd}.");
                return false;
            }

            if (check.CopyEnd < check.RecordedEnd)
            {
                // The destination has lost records, so the time at which it was complete says nothing any more.
                _progress = _progress with { Epoch = Math.Max(_progress.Epoch + 1, check.At.WallMs), SinceMs = 0, VerifiedEnd = 0 };
            }
            else if (isUnrecorded && check.CopyEnd == 0)
            {
                _progress = _progress with { SinceMs = check.At.WallMs };
            }

            // What expired before the first copy was never expected here.
            long missed = check.SourceStart - Math.Max(check.CopyEnd, _progress.MissedEnd);
            if (missed > 0 && (check.CopyEnd > 0 || _progress.WasComplete))
            {
                _progress = _progress with { Missed = _progress.Missed + missed, MissedEnd = check.SourceStart };
            }

            // A killed run may have copied a gap without recording that. Or the gap lies below the source's start, and old keys stay.
            bool keepsGap = check.SourceStart > check.CopyEnd && check.CopyEnd > 0 && !Plan.Copy!.AllowsDeletion;
            if ((keepsGap || check.CopyEnd > check.RecordedEnd) && MayLackTombstones(check.At))
            {
                RequireKeyComparison(Math.Max(check.CopyEnd, check.SourceStart));
            }

            if (_term is null || _term.Leader != check.Leader || _term.Connection != check.Connection)
            {
                BeginTerm(check);
            }

            _progress = _progress with { End = check.CopyEnd };
            _shortSinceMs = null;
            _goal = _goal?.End <= check.SourceEnd ? _goal : null;
            return true;
        }
    }

    /// <summary>Grants a cursor. Returns the step that takes the copy to the source's start, which may be empty.</summary>
    public CopyStep Begin(PartitionCheck check)
    {
        lock (_gate)
        {
            _end = check.CopyEnd;
            _position = check.CopyEnd;
            _copyStart = check.CopyStart;
            _sourceStart = 0;
            var batches = new CopyBatches(_end, _position);
            batches.SkipTo(check.SourceStart);
            var cursor = new Cursor(this, check.Leader, check.Connection, batches.Position);
            return new CopyStep(cursor, batches, check.At, check.SourceStart, check.SourceStableEnd, check.SourceEnd);
        }
    }

    /// <summary>Lets the lane fetch, after the step from <see cref="Begin"/> has been appended.</summary>
    public void Follow(CopyStep first)
    {
        lock (_gate)
        {
            _cursor = first.Cursor;
            Advance(first);
        }
    }

    /// <summary>Returns what to append for a fetch, or null if nothing. The previous step must have ended.</summary>
    public CopyStep? OnFetched(Cursor cursor, FetchResponse.PartitionData data, Moment asked, Moment now)
    {
        lock (_gate)
        {
            if (cursor != _cursor)
            {
                return null;
            }

            var batches = new CopyBatches(_end, _position) { Arrival = ArrivalField.Read(data.UnknownTaggedFields) };
            string? damage = batches.AddFetched(data.Records.Memory, data.AbortedTransactions);
            if (_end == 0)
            {
                _emptyAtMs = asked.WallMs;
            }
            else if (batches.FirstGap is not null && MayLackTombstones(now))
            {
                RequireKeyComparison(batches.Position);
            }

            cursor.Offset = batches.Position;
            var step = new CopyStep(cursor, batches, asked, data.LogStartOffset, data.LastStableOffset, data.HighWatermark) { Damage = damage };
            if (!batches.IsEmpty)
            {
                return step;
            }

            OnAppended(step);
            return null;
        }
    }

    public void OnAppended(CopyStep step)
    {
        lock (_gate)
        {
            if (step.Cursor != _cursor)
            {
                return;
            }

            Trouble = null;
            Advance(step);
            if (step.Damage is { } damage)
            {
                Drop(step.Cursor, $"Cannot copy {partition}. {damage}");
            }
        }
    }

    /// <summary>Ends a cursor, so that the partition is checked again. The trouble is null for what is routine.</summary>
    public void Drop(Cursor cursor, string? trouble)
    {
        lock (_gate)
        {
            if (cursor == _cursor)
            {
                _cursor = null;
                Trouble = trouble;
            }
        }
    }

    /// <summary>A deposed leader that is cut off from its controller goes on answering fetches, as if nothing were being written.</summary>
    public void OnLeader(Leader leader)
    {
        if (_cursor is { } cursor && leader != cursor.Leader && leader.Epoch >= cursor.Leader.Epoch)
        {
            Drop(cursor, trouble: null);
        }
    }

    /// <summary>Forgets what the copy was known to have, because a cluster could not be asked, or has contradicted it.</summary>
    public void Fail(string? trouble)
    {
        lock (_gate)
        {
            Distrust();
            Trouble = trouble;
        }
    }

    /// <summary>Returns the copy's end if it has all of the source below an offset, as confirmed after a time; otherwise null.</summary>
    public long? EndIfReached(long offset, long afterMs)
    {
        lock (_gate)
        {
            return _confirmedMs > afterMs && _position >= offset ? _end : null;
        }
    }

    /// <summary>Returns the offset below which the source has deleted records that the copy still has; null if there are none.</summary>
    public long? FindDeletion()
    {
        lock (_gate)
        {
            long before = Math.Min(_sourceStart, _end);
            return _cursor is not null && before > _copyStart && Plan.Copy!.AllowsDeletion && !Plan.IsOriginal ? before : null;
        }
    }

    public void OnDeleted(long start)
    {
        lock (_gate)
        {
            _copyStart = start;
        }
    }

    private void RequireKeyComparison(long end) => _progress = _progress! with { UncertainEnd = Math.Max(_progress.UncertainEnd, end) };

    private void BeginTerm(PartitionCheck check)
    {
        MirrorProgress progress = _progress!;
        if (Plan.IsCompacted && check.CopyEnd > 0 && MayHaveLostRecords(check, progress))
        {
            // The time keeps apart the doubts of runs that have not read each other's progress.
            progress = progress with { Doubt = Math.Max(progress.Doubt + 1, check.At.WallMs), SourceEnd = check.SourceEnd };
        }

        _progress = progress with { SourceEpoch = check.Leader.Epoch };
        _term = new SourceTerm(check.Leader, check.Connection);
    }

    /// <summary>
    /// A lost record may have made compaction remove any older one, and only reading the whole log shows that. So a new term
    /// is trusted if the source had hardly any time to write, compact and lose a record unseen. <c>finish</c> trusts none.
    /// </summary>
    private bool MayHaveLostRecords(PartitionCheck check, MirrorProgress progress)
    {
        // A process that has just started has watched nothing, and can tell a new term only by the epoch.
        bool isUnwatched = _term is null
            ? check.Leader.Epoch != progress.SourceEpoch
            : !progress.WasComplete || check.At.WallMs - progress.SinceMs > timing.MaxUnwatchedMs;
        return isUnwatched || check.SourceEnd < check.RecordedSourceEnd || check.HasDoubtfulKeys;
    }

    private string? FindHold(PartitionCheck check, bool isUnrecorded)
    {
        if (check.Difference is not null)
        {
            return check.Difference;
        }

        if (check.SourceStableEnd < check.CopyEnd)
        {
            bool isFinal = check.At.ElapsedMs - _shortSinceMs >= timing.MaxShortMs;
            return isFinal ? $"the source ends at offset {check.SourceStableEnd}, but the mirror topic at {check.CopyEnd}" : null;
        }

        // Even an empty copy must not follow a source that was short, because it would skip the new records below its end.
        if (!check.SharesRecord && (_shortSinceMs is not null || (isUnrecorded && check.CopyStart < check.CopyEnd)))
        {
            return "the clusters no longer have any record in common, so the mirror cannot confirm that the source still has "
                + "the same history";
        }

        return null;
    }

    private bool MayLackTombstones(Moment now)
    {
        // A former mirror topic has tombstones with another cluster's delete horizon, so they may vanish at its first compaction.
        bool mayHaveInherited = Plan is { TombstoneMs: not null, Source: { HasEnded: true } or { Settings.Count: 0 } };
        bool isFirstCopy = _progress is not { WasComplete: true, SinceMs: > 0 };
        return (mayHaveInherited && isFirstCopy) || now.WallMs - Math.Max(_progress!.SinceMs, _emptyAtMs) > Plan.TombstoneMs;
    }

    private void Advance(CopyStep step)
    {
        MirrorProgress progress = _progress!;
        if (_end == 0 && step.Batches.End > 0 && !progress.WasComplete)
        {
            progress = progress with { SinceMs = Math.Max(progress.SinceMs, step.Asked.WallMs) };
        }

        _end = step.Batches.End;
        _position = step.Batches.Position;
        _sourceStart = step.SourceStart;
        _confirmedMs = step.Asked.ElapsedMs;
        _openTransaction = _position >= step.SourceStableEnd && _position < step.SourceEnd ? step.SourceStableEnd : null;
        if (_position >= step.SourceEnd)
        {
            _goal = (step.SourceEnd, step.Asked.WallMs);
        }

        if (_goal is { } goal && _position >= goal.End)
        {
            long sinceMs = progress.WasComplete ? Math.Max(progress.SinceMs, goal.WallMs) : goal.WallMs;
            progress = progress with { SinceMs = sinceMs, WasComplete = true };
            _goal = null;
        }

        if (_position < step.SourceEnd)
        {
            _goal ??= (step.SourceEnd, step.Asked.WallMs);
        }

        _progress = progress with { End = Math.Max(progress.End, _end), SourceEnd = Math.Max(progress.SourceEnd, step.SourceEnd) };
    }

    private void HoldFor(string clause)
    {
        _progress = _progress! with { LastingHold = _progress.LastingHold ?? clause };
        Fail(trouble: null);
    }

    private void Distrust()
    {
        _cursor = null;
        _confirmedMs = -1;
    }
}
