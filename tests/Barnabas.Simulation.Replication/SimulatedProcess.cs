namespace Barnabas.Simulation.Replication;

/// <summary>Something that gets messages, and can be paused or dead.</summary>
/// <param name="id">Its number in the network.</param>
/// <param name="events">The future.</param>
internal abstract class SimulatedProcess(int id, EventQueue events)
{
    private readonly Queue<Action> _posted = new();
    private long _pausedUntil;

    public int Id { get; } = id;

    public bool IsRunning { get; private set; }

    /// <summary>Whether it is cut off from everybody, even from clients, whatever happens to the links of its id.</summary>
    public bool IsUnreachable { get; set; }

    /// <summary>Added to the delay of each message from or to this process.</summary>
    public int DistanceMs { get; set; }

    /// <summary>How often the process was started. What an earlier one has planned does not happen any more.</summary>
    public int Life { get; private set; }

    protected EventQueue Events { get; } = events;

    /// <summary>Stops the process for a while, as SIGSTOP does.</summary>
    public void Pause(long ms) => _pausedUntil = Events.Now + ms;

    /// <summary>Does something now or, if the process is paused, when it goes on.</summary>
    public void Do(Action action)
    {
        if (!IsRunning)
        {
            return;
        }

        if (_pausedUntil > Events.Now)
        {
            In(_pausedUntil - Events.Now, action);
            return;
        }

        action();
        while (_posted.TryDequeue(out var work))
        {
            work();
        }

        Check();
    }

    /// <summary>Does something right after what the process is doing. Nothing comes in between.</summary>
    public void Post(Action work)
    {
        Events.RequireOwnThread();
        _posted.Enqueue(work);
    }

    /// <summary>Does something later, if the process still lives then.</summary>
    public void In(long delay, Action action)
    {
        int life = Life;
        Events.In(delay, () => Do(life, action));
    }

    /// <summary>Does something if the process is still the same.</summary>
    public void Do(int life, Action action)
    {
        if (life == Life)
        {
            Do(action);
        }
    }

    protected void Begin()
    {
        (IsRunning, _pausedUntil) = (true, 0);
        Life++;
    }

    protected void End()
    {
        IsRunning = false;
        _posted.Clear();
    }

    /// <summary>Called after everything that the process has done.</summary>
    protected virtual void Check()
    {
    }
}
