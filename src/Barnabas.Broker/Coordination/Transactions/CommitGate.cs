using Barnabas.Coordination.Transactions;
using Barnabas.Threading;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// Keeps this broker's commits where they are while a round notes the ends of the logs. A commit passes before its first
/// marker, so that no new one becomes visible, and before its completion, so that its producer begins no other. Thread-safe.
/// </summary>
internal sealed class CommitGate(Threads threads, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly HashSet<PendingMarkers> _commits = [];
    private Closure? _closure;
    private long _lastPauseTicks;

    /// <summary>How long the gate was closed the last time.</summary>
    public TimeSpan LastPause => new(Volatile.Read(ref _lastPauseTicks));

    /// <summary>Called when the decision is durable. An earlier coordinator may have written some of the markers.</summary>
    public void Add(PendingMarkers markers)
    {
        if (markers.Transaction.IsCommit)
        {
            lock (_gate)
            {
                _commits.Add(markers);
            }
        }
    }

    public void Remove(PendingMarkers markers)
    {
        lock (_gate)
        {
            _commits.Remove(markers);
        }
    }

    /// <summary>Waits while the gate is closed, and forces it open after its limit. Aborts never wait.</summary>
    public async ValueTask PassAsync(PendingMarkers markers, bool areWritten)
    {
        while (ClosureFor(markers, areWritten) is { } closure)
        {
            await closure.Opened.Task.WaitAsync(closure.Limit, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            TryOpen(closure);
        }
    }

    public Closure Close(TimeSpan limit)
    {
        lock (_gate)
        {
            _closure?.Opened.Complete();
            _closure = new Closure([.. _commits], limit, time.GetTimestamp(), new Completion(threads));
            return _closure;
        }
    }

    /// <summary>Returns false if the gate has not stayed closed until now.</summary>
    public bool TryOpen(Closure closure)
    {
        lock (_gate)
        {
            if (!ReferenceEquals(_closure, closure))
            {
                return false;
            }

            _closure = null;
        }

        Volatile.Write(ref _lastPauseTicks, time.GetElapsedTime(closure.Began).Ticks);
        closure.Opened.Complete();
        return true;
    }

    private Closure? ClosureFor(PendingMarkers markers, bool areWritten)
    {
        lock (_gate)
        {
            if (_closure is null && areWritten)
            {
                _commits.Remove(markers);
            }

            return _commits.Contains(markers) ? _closure : null;
        }
    }

    /// <summary><paramref name="Commits"/> are those that may have some of their markers, but not all.</summary>
    internal sealed record Closure(IReadOnlyList<PendingMarkers> Commits, TimeSpan Limit, long Began, Completion Opened);
}
