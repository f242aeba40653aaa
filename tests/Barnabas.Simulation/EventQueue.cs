namespace Barnabas.Simulation;

/// <summary>The future of a simulation: events in order of their time, and of their planning if they have the same time.</summary>
internal sealed class EventQueue
{
    private readonly PriorityQueue<Action, (long Time, long Number)> _events = new();
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private long _planned;

    /// <summary>The simulated time in ms.</summary>
    public long Now { get; private set; }

    public void In(long delay, Action action)
    {
        RequireOwnThread();
        _events.Enqueue(action, (Now + Math.Max(0, delay), _planned++));
    }

    public void RequireOwnThread()
    {
        if (Environment.CurrentManagedThreadId != _thread)
        {
            throw new InvariantException("something happens on another thread, so that the seed does not decide when");
        }
    }

    /// <summary>Runs everything up to a time.</summary>
    public void RunUntil(long time)
    {
        while (_events.TryPeek(out _, out (long Time, long Number) next) && next.Time <= time)
        {
            Now = next.Time;
            _events.Dequeue()();
        }

        Now = time;
    }
}
