using Barnabas.Raft.Consensus;

namespace Barnabas.Simulation;

/// <summary>The circumstances of a run. They are drawn from the seed too, so that runs differ in kind and not only in luck.</summary>
internal sealed record Settings
{
    public Settings(Random random)
    {
        Voters = random.Next(10) switch { 0 => 1, 1 => 2, 2 => 4, 3 or 4 => 5, _ => 3 };
        IsDynamic = random.Next(4) != 0;
        Observers = random.Next(3) + (IsDynamic ? 1 : 0);
        AutoJoins = random.Next(3) == 0;
        MeanTimeBetweenVoterChanges = 500 + random.Next(10_000);
        MeanDelay = 1 + random.Next(random.Next(2) == 0 ? 5 : 60);
        Loss = random.Next(3) == 0 ? 0 : random.NextDouble() * 0.3;
        Doubling = random.Next(2) == 0 ? 0 : random.NextDouble() * 0.3;
        MeanTimeBetweenFaults = 200 + random.Next(4000);
        ChunkBytes = 20 + random.Next(200);
        Times = random.Next(2) == 0 ? new QuorumTimes() : Draw(random, MeanDelay);
    }

    private Settings()
    {
        (Voters, IsDynamic, MeanDelay, ChunkBytes) = (3, true, 1, 100);
        Times = new QuorumTimes();
    }

    /// <summary>Three voters with Kafka's time limits in a fast network.</summary>
    public static Settings WithoutFaults { get; } = new();

    public int Voters { get; }

    public int Observers { get; }

    /// <summary>Whether the log names the voters, so that they can change.</summary>
    public bool IsDynamic { get; }

    /// <summary>Whether observers make themselves voters.</summary>
    public bool AutoJoins { get; }

    /// <summary>How often somebody adds or removes a voter, in ms.</summary>
    public int MeanTimeBetweenVoterChanges { get; }

    /// <summary>How long a message takes on average, in ms. Delays vary, so messages overtake each other.</summary>
    public int MeanDelay { get; }

    /// <summary>The share of messages that get lost.</summary>
    public double Loss { get; }

    /// <summary>The share of requests that arrive twice.</summary>
    public double Doubling { get; }

    /// <summary>In ms. A fault is a crash, a pause, a cut link, a resignation, or a disk that is replaced by an empty one.</summary>
    public int MeanTimeBetweenFaults { get; }

    /// <summary>How much of a snapshot fits into a response.</summary>
    public int ChunkBytes { get; }

    public QuorumTimes Times { get; }

    /// <summary>Draws limits under which a healthy quorum stays as it is: each leaves room for the messages that it waits for.</summary>
    private static QuorumTimes Draw(Random random, int meanDelay)
    {
        int fetchMaxWait = 10 + random.Next(600);
        int roundTrip = 20 * meanDelay;
        return new QuorumTimes
        {
            ElectionTimeout = roundTrip + 50 + random.Next(1500),
            ElectionBackoffMax = 20 + random.Next(1500),
            FetchMaxWait = fetchMaxWait,
            FetchTimeout = 2 * (fetchMaxWait + roundTrip) + random.Next(2500),
            RequestTimeout = fetchMaxWait + roundTrip + random.Next(2500),
        };
    }
}
