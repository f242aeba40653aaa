namespace Barnabas.Threading;

/// <summary>
/// Postpones the wake-ups that a burst of requests causes until the burst is over, so that one response to a waiting peer covers all of them. Nothing waits for
/// a timer: the owner releases them as soon as it has no more work at hand. Owned by one loop.
/// </summary>
internal sealed class WakeUps
{
    [ThreadStatic]
    private static WakeUps? _gathering;

    private Queue<(Action<object> Wake, object Target)>? _postponed;

    public bool IsEmpty => _postponed is not { Count: > 0 };

    /// <summary>Wakes a target now or, if this thread is gathering wake-ups, when they are released.</summary>
    public static void Run(Action<object> wake, object target)
    {
        if (_gathering is { } gathering)
        {
            (gathering._postponed ??= new()).Enqueue((wake, target));
        }
        else
        {
            wake(target);
        }
    }

    /// <summary>Gathers this thread's wake-ups until the result is disposed. Call <see cref="Release"/> before waiting for anything.</summary>
    public Scope Gather()
    {
        var outer = _gathering;
        _gathering = this;
        return new(outer);
    }

    /// <summary>Runs the postponed wake-ups in order, and then those that they cause.</summary>
    public void Release()
    {
        if (IsEmpty)
        {
            return;
        }

        using var scope = Gather();
        while (_postponed!.TryDequeue(out var next))
        {
            next.Wake(next.Target);
        }
    }

    public readonly ref struct Scope(WakeUps? outer)
    {
        public void Dispose() => _gathering = outer;
    }
}
