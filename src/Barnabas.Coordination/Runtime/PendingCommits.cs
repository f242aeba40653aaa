namespace Barnabas.Coordination.Runtime;

/// <summary>Decisions whose replies wait for the high watermark; everything else in them is done. Owned by the shard's loop.</summary>
internal sealed class PendingCommits
{
    private readonly Queue<Entry> _waiting = new();

    /// <summary>Overdue decisions with a continuation. All of them are older than those in <see cref="_waiting"/>.</summary>
    private readonly Queue<Entry> _overdue = new();

    public int Count => _waiting.Count + _overdue.Count;

    /// <summary>The deadline of the oldest decision that has not been reported as overdue, or null if there is none.</summary>
    public long? EarliestDeadlineMs => _waiting.TryPeek(out var next) ? next.DeadlineMs : null;

    private Queue<Entry> Oldest => _overdue.Count > 0 ? _overdue : _waiting;

    /// <summary>Adds a decision. End offsets and deadlines must never decrease.</summary>
    public void Add(long endOffset, long deadlineMs, Decision decision) => _waiting.Enqueue(new(endOffset, deadlineMs, decision));

    public bool HasCommitted(long committedOffset) => Oldest.TryPeek(out var entry) && entry.EndOffset <= committedOffset;

    /// <summary>Removes and returns the oldest decision if everything below its end is committed.</summary>
    public Decision? Take(long committedOffset) => HasCommitted(committedOffset) ? Oldest.Dequeue().Decision : null;

    /// <summary>Removes and returns the oldest decision, committed or not.</summary>
    public Decision? TakeAny() => Take(long.MaxValue);

    /// <summary>
    /// The decisions that are overdue by now. Each is reported once. It is kept only if the shard waits for its outcome, because requests keep coming for
    /// as long as the high watermark is stuck.
    /// </summary>
    public IReadOnlyList<Decision> Overdue(long nowMs)
    {
        List<Decision> overdue = [];
        while (_waiting.TryPeek(out var entry) && entry.DeadlineMs <= nowMs)
        {
            _waiting.Dequeue();
            overdue.Add(entry.Decision);
            if (entry.Decision is { Committed.Count: > 0 } or { Failed.Count: > 0, RecordCount: > 0 })
            {
                _overdue.Enqueue(entry);
            }
        }

        return overdue;
    }

    private readonly record struct Entry(long EndOffset, long DeadlineMs, Decision Decision);
}
