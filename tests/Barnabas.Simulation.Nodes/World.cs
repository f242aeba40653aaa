using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Simulation.Nodes;

/// <summary>
/// The future of a simulation: everything that will happen in all nodes and between them, in one queue and on one thread. Each event starts on an empty stack, and
/// runs until everything waits again.
/// </summary>
internal sealed class World(Trace trace)
{
    private const int StackBytes = 64 << 20;

    private readonly PriorityQueue<(Process Process, Action Event), (long Time, long Number)> _events = new();
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private long _planned;

    public Trace Trace { get; } = trace;

    /// <summary>In ticks of a <see cref="TimeSpan"/>, since the beginning.</summary>
    public long Now { get; private set; }

    /// <summary>How long a thread takes to decide on a metadata record, or to replay it.</summary>
    public TimeSpan TimePerRecord { get; set; }

    /// <summary>The first broken promise; null if there is none.</summary>
    public string? Failure { get; private set; }

    /// <summary>Loggers that take the place of the nodes' own for some categories, so that a check can read them.</summary>
    public Dictionary<string, ILogger> Listeners { get; } = [];

    /// <summary>Gets each warning or error, after the name of the node that has logged it.</summary>
    public Action<string, string>? OnWarning { get; init; }

    /// <summary>Runs a simulation on a thread of its own. A deep stack keeps the runtime from continuing elsewhere.</summary>
    public static T OnOwnThread<T>(Func<T> simulation)
    {
        T? outcome = default;
        var thread = new Thread(() => outcome = simulation(), StackBytes);

        // A killed node disposes nothing, and the runtime's list of meters would keep its whole world alive through the gauges.
        List<Meter> meters = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.IsObservable && Thread.CurrentThread == thread)
            {
                meters.Add(instrument.Meter);
            }
        };
        listener.Start();
        thread.Start();
        thread.Join();
        meters.ForEach(static meter => meter.Dispose());
        return outcome!;
    }

    public void Fail(string reason)
    {
        if (Failure is null)
        {
            Failure = $"after {TimeSpan.FromTicks(Now).TotalSeconds:0.000} s: {reason}";
            Trace.Line(Now, "world", Failure);
        }
    }

    public void In(TimeSpan delay, Process process, Action @event)
    {
        if (process.IsOver)
        {
            // Finalizers may wake what a dead process has left.
            return;
        }

        if (Environment.CurrentManagedThreadId != _thread)
        {
            // Whatever left the thread runs when it likes, and no seed could repeat that.
            string trace = Environment.StackTrace;
            Failure ??= "Something runs on another thread: " + trace;
            return;
        }

        _events.Enqueue((process, @event), (Now + Math.Max(0, delay.Ticks), _planned++));
    }

    public bool RunFor(TimeSpan time, Func<bool>? condition = null) => RunUntil(new TimeSpan(Now) + time, condition);

    /// <summary>Like <see cref="RunFor"/>, for conditions that cost too much to check after each event.</summary>
    public bool Poll(TimeSpan limit, Func<bool> condition)
    {
        for (long end = Now + limit.Ticks; Failure is null && !condition(); RunFor(TimeSpan.FromMilliseconds(250)))
        {
            if (Now >= end)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Runs everything up to a time, or until a condition is met or a promise broken. Returns false if the time was up first.</summary>
    private bool RunUntil(TimeSpan time, Func<bool>? condition = null)
    {
        while (Failure is null && condition?.Invoke() != true)
        {
            if (!_events.TryPeek(out _, out (long Time, long Number) next) || next.Time > time.Ticks)
            {
                Now = time.Ticks;
                return false;
            }

            var (process, @event) = _events.Dequeue();
            if (process.PausedUntil > next.Time)
            {
                _events.Enqueue((process, @event), (process.PausedUntil, _planned++));
            }
            else if (!process.IsOver)
            {
                Now = next.Time;
                Trace.Add(Now, process.Number);
                @event();
                if (!process.IsOver)
                {
                    process.AfterEvent?.Invoke();
                }
            }
        }

        return true;
    }
}
