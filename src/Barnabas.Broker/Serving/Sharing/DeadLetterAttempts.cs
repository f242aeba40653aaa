using Barnabas.Coordination.Sharing;

namespace Barnabas.Broker.Sharing;

/// <summary>When a share partition tries to write dead letters, and how that went. One attempt runs at a time. Guarded by the share partition's lock.</summary>
internal sealed class DeadLetterAttempts
{
    private static readonly ReleaseBackoff Backoff = new(FirstMs: 250, MaxMs: 10_000);

    private int _failures;
    private long _notBeforeMs = long.MinValue;

    public bool IsRunning { get; private set; }

    public long Written { get; private set; }

    /// <summary>Why the last attempt failed; null if it did not.</summary>
    public string? Problem { get; private set; }

    /// <summary>Returns the records of the attempt to start now, if there is one.</summary>
    public RecordRange? TryBegin(SharePartition state, DeadlineTimer timer, long nowMs)
    {
        bool begins = state.NextDeadLetters is not null && !IsRunning && timer.HasReached(_notBeforeMs, nowMs);
        IsRunning |= begins;
        return begins ? state.NextDeadLetters : null;
    }

    public void OnEnded(long written, string? problem, long nowMs)
    {
        _failures = problem is null ? 0 : _failures + 1;
        (IsRunning, Written, Problem) = (false, Written + written, problem);
        _notBeforeMs = problem is null ? long.MinValue : nowMs + Backoff.DelayMs(_failures);
    }
}
