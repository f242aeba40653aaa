using Barnabas.Coordination.Sharing;

namespace Barnabas.Broker.Sharing;

/// <summary>When a share partition tries to write dead letters, and how that went. One attempt runs at a time. Guarded by the share partition's lock.</summary>
internal sealed class DeadLetterAttempts
{
    private static readonly ReleaseBackoff Backoff = new(FirstMs: 250, MaxMs: 10_000);

    private int _failures;

    public long NotBeforeMs { get; private set; } = long.MinValue;

    public bool IsRunning { get; private set; }

    public long Written { get; private set; }

    /// <summary>Why the last attempt failed; null if it did not.</summary>
    public string? Problem { get; private set; }

    public void Begin() => IsRunning = true;

    public void OnEnded(long written, string? problem, long nowMs)
    {
        _failures = problem is null ? 0 : _failures + 1;
        IsRunning = false;
        Written += written;
        Problem = problem;
        NotBeforeMs = problem is null ? long.MinValue : nowMs + Backoff.DelayMs(_failures);
    }
}
