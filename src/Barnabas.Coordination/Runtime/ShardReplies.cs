using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Ensures that every request to a shard gets exactly one response: its reply once the decision is committed, or an error. Owned by the shard's loop.
/// </summary>
/// <param name="committedOffset">The high watermark.</param>
/// <param name="clock">The clock of <see cref="Decision.ElapsedMs"/>.</param>
/// <param name="run">Passes the continuation of a decision to the shard.</param>
internal sealed class ShardReplies(Func<long> committedOffset, ShardClock clock, Action<Action<Decision>> run)
{
    private readonly PendingCommits _commits = new();
    private readonly HashSet<IPendingReply> _held = [];
    private volatile bool _awaitsCommit;
    private bool _settling;

    /// <summary>Whether <see cref="SendCommitted"/> has to follow a move of the high watermark. Thread-safe.</summary>
    public bool AwaitsCommit => _awaitsCommit;

    public long? EarliestDeadlineMs => _commits.EarliestDeadlineMs;

    /// <inheritdoc cref="Decision.LatestCommitMs"/>
    public long LatestCommitMs { get; private set; }

    /// <summary>Notes a request that has no answer yet.</summary>
    public void Hold(IPendingReply reply) => _held.Add(reply);

    /// <summary>Sends the replies of a decision when everything below an offset is committed.</summary>
    public void AwaitCommit(Decision decision, long endOffset, long deadlineMs)
    {
        if (decision.Replies.Count > 0 || decision.Committed.Count > 0 || decision.Failed.Count > 0)
        {
            _commits.Add(endOffset, deadlineMs, decision);
            SendCommitted();
        }
    }

    /// <summary>Sends the replies of committed decisions in order.</summary>
    public void SendCommitted()
    {
        if (_settling)
        {
            return;
        }

        _settling = true;
        do
        {
            while (_commits.Take(committedOffset()) is { } committed)
            {
                if (committed.RecordCount > 0)
                {
                    LatestCommitMs = clock.ElapsedMs - committed.ElapsedMs;
                }

                Give(committed);
            }

            // Either the log's owner sees that a reply is waiting, or this thread sees the log's new high watermark.
            _awaitsCommit = _commits.Count > 0;
            Interlocked.MemoryBarrier();
        }
        while (_commits.HasCommitted(committedOffset()));
        _settling = false;
    }

    /// <summary>Sends the replies of a decision, and lets the shard continue.</summary>
    public void Give(Decision decision)
    {
        foreach (var reply in decision.Replies)
        {
            reply.Give();
            _held.Remove(reply.To);
        }

        foreach (var next in decision.Committed)
        {
            run(next);
        }
    }

    /// <summary>Sends an error instead of the replies of a decision, and tells the shard.</summary>
    public void Fail(Decision decision, ErrorCode error)
    {
        Refuse(decision, error);
        foreach (var next in decision.Failed)
        {
            run(then => next(then, error));
        }
    }

    /// <summary>Sends an error instead of the replies of a decision, without telling the shard.</summary>
    public void Refuse(Decision decision, ErrorCode error)
    {
        foreach (var reply in decision.Replies)
        {
            reply.To.Fail(error);
            _held.Remove(reply.To);
        }
    }

    public void FailOverdue(long nowMs)
    {
        foreach (var overdue in _commits.Overdue(nowMs))
        {
            Refuse(overdue, AppendErrors.ToClient(ErrorCode.RequestTimedOut));
        }
    }

    public void FailUncommitted()
    {
        while (_commits.TakeAny() is { } pending)
        {
            Fail(pending, ErrorCode.NotCoordinator);
        }
    }

    public void FailHeld()
    {
        foreach (var reply in _held)
        {
            reply.Fail(ErrorCode.NotCoordinator);
        }

        _held.Clear();
    }

    /// <summary>Redirects all waiting clients to another coordinator, because the shard is broken.</summary>
    public void Abandon()
    {
        while (_commits.TakeAny() is { } pending)
        {
            Refuse(pending, ErrorCode.NotCoordinator);
        }

        FailHeld();
    }
}
