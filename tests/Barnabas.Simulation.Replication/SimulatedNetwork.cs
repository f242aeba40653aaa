namespace Barnabas.Simulation.Replication;

/// <summary>Delays, loses, doubles and reorders messages, and has links that are cut in one direction or both.</summary>
internal sealed class SimulatedNetwork(EventQueue events, Settings settings, Trace trace, Random random)
{
    private readonly HashSet<(int From, int To)> _cut = [];

    /// <summary>No more loss, doubling or cut links.</summary>
    public bool IsHealed { get; private set; }

    /// <summary>No loss or doubling for now, and short delays.</summary>
    public bool IsCalm { get; set; }

    public void Cut(int from, int to) => _cut.Add((from, to));

    public bool IsCut(SimulatedProcess from, SimulatedProcess to) => from.IsUnreachable || to.IsUnreachable || _cut.Contains((from.Id, to.Id));

    public void Restore() => _cut.Clear();

    public void Heal()
    {
        Restore();
        IsHealed = true;
    }

    /// <summary>Sends a request and waits for the response.</summary>
    /// <param name="from">The sender.</param>
    /// <param name="to">The receiver.</param>
    /// <param name="what">The name of the request.</param>
    /// <param name="serve">What the receiver does with it. It gets a way to answer.</param>
    /// <param name="answered">Takes the first response, or null if there is none in time.</param>
    /// <param name="timeout">The time.</param>
    public void Ask<T>(SimulatedProcess from, SimulatedProcess to, string what, Action<Action<T>> serve, Action<T?> answered, long timeout)
        where T : class
    {
        int life = from.Life;
        bool isOver = false;
        void Finish(T? response) => from.Do(life, () =>
        {
            if (!isOver)
            {
                isOver = true;
                trace.Add(from.Id, response is null ? $"{what} failed" : $"{what} answered", to.Id);
                answered(response);
            }
        });
        int copies = CopiesOfRequest();
        for (int copy = 0; copy < copies; copy++)
        {
            Deliver(from, to, () =>
            {
                if (IsHealed && (!from.IsRunning || life != from.Life))
                {
                    return;
                }

                if (to.IsRunning)
                {
                    to.Do(() => serve(response => Deliver(to, from, () => Finish(response))));
                }
                else
                {
                    Deliver(to, from, () => Finish(null));
                }
            });
        }

        events.In(timeout, () => Finish(null));
    }

    /// <summary>Sends a request that has no response.</summary>
    public void Tell(SimulatedProcess from, SimulatedProcess to, Action serve, long extraDelay)
    {
        int life = from.Life;
        for (int copies = CopiesOfRequest(); copies > 0; copies--)
        {
            Deliver(from, to, () => events.In(extraDelay, () =>
            {
                if (!IsHealed || (from.IsRunning && life == from.Life))
                {
                    to.Do(serve);
                }
            }));
        }
    }

    private int CopiesOfRequest() => !IsHealed && !IsCalm && random.NextDouble() < settings.Doubling ? 2 : 1;

    private void Deliver(SimulatedProcess from, SimulatedProcess to, Action arrival)
    {
        events.RequireOwnThread();
        bool isLost = !IsHealed && !IsCalm && random.NextDouble() < settings.Loss;
        // Most messages take about the average, and a few take many times as long.
        long delay = (long)(-Math.Log(1 - random.NextDouble()) * (IsCalm ? 1 : settings.MeanDelay)) + from.DistanceMs + to.DistanceMs;
        if (!isLost && !IsCut(from, to))
        {
            events.In(delay, arrival);
        }
    }
}
