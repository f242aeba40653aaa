namespace Barnabas.Simulation.Mirrors;

/// <summary>The clock, the random numbers and the events of one seed. Everything runs on the thread that calls <see cref="Run"/>.</summary>
internal sealed class World(int seed, Mistake mistake, TextWriter trace) : TimeProvider
{
    private const long StartMs = 1_700_000_000_000;
    private const long MaxDurationMs = 6 * TimeSpan.MillisecondsPerHour;

    private readonly PriorityQueue<Action, (long Ms, long Order)> _events = new();
    private long _order;

    public Random Random { get; } = new(seed);

    /// <summary>Every fourth seed has so little memory that a comparison of keys takes several passes.</summary>
    public int MaxDifferingKeys => seed % 4 == 0 ? 2 : 1000;

    public Mistake Mistake => mistake;

    public long NowMs { get; private set; } = StartMs;

    /// <summary>The first rule that was broken.</summary>
    public string? Failure { get; private set; }

    /// <summary>How many calls the commands have made.</summary>
    public long Calls { get; set; }

    /// <summary>The chance that a call or its response is lost.</summary>
    public double Loss { get; set; }

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => NowMs;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(NowMs);

    public bool Chance(double probability) => Random.NextDouble() < probability;

    public T Pick<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    public Guid NewId() => new(Random.Next(), 1, 1, new byte[8]);

    public void Trace(string line) => trace.WriteLine($"{(NowMs - StartMs) / 1000.0,9:0.000} {line}");

    public void Require(bool holds, string rule)
    {
        if (!holds && Failure is null)
        {
            Failure = rule;
            Trace($"BROKEN: {rule}");
        }
    }

    public void After(long ms, Action action) => _events.Enqueue(action, (NowMs + ms, _order++));

    public Task WaitAsync(long ms)
    {
        var passed = new TaskCompletionSource();
        After(ms, passed.SetResult);
        return passed.Task;
    }

    public void Run(Task scenario)
    {
        while (!scenario.IsCompleted && Failure is null && _events.TryDequeue(out Action? action, out var due))
        {
            NowMs = due.Ms;
            action();
            Require(NowMs - StartMs < MaxDurationMs, "the scenario does not end");
        }

        Require(scenario.IsCompletedSuccessfully, $"the scenario has not completed: {scenario.Exception?.InnerException}");
    }
}
