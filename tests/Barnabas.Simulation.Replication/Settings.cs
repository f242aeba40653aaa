using Barnabas.Metadata.Features;

namespace Barnabas.Simulation.Replication;

/// <summary>The circumstances of a run. They are drawn from the seed too, so that runs differ in kind and not only in luck.</summary>
internal sealed record Settings
{
    public Settings(Random random, bool hasMoves, Situations situations)
    {
        Situations = situations;
        HasMoves = hasMoves;
        Brokers = (random.Next(4) == 0 ? 4 : 3) + (hasMoves ? 1 : 0);
        Partitions = 1 + random.Next(2);
        MinInSync = random.Next(4) == 0 ? 1 : 2;
        HasElr = random.Next(4) != 0;
        MetadataVersion = HasElr ? MetadataVersion.Latest : MetadataVersion.FromLevel((short)(random.Next(3) switch { 0 => 30, 1 => 22, _ => 9 }));
        MeanDelay = 1 + random.Next(random.Next(2) == 0 ? 5 : 40);
        MetadataDelay = 1 + random.Next(random.Next(3) == 0 ? 1500 : 60);
        Loss = random.Next(2) == 0 ? 0 : random.NextDouble() * 0.2;
        Doubling = random.Next(2) == 0 ? 0 : random.NextDouble() * 0.3;
        MeanTimeBetweenFaults = 300 + random.Next(3000);
        SegmentBytes = 300 + random.Next(5000);
        FlushesEveryRecord = random.Next(4) == 0 || Has(Situations.SlowFlushes);
        FetchBytes = random.Next(2) == 0 ? 200 : 2000;
        SessionTimeout = 1500 + random.Next(3000);
        MaxLag = 500 + random.Next(4000);
        MaxWait = 50 + random.Next(450);
        HeartbeatInterval = SessionTimeout / 5;
        if (Has(Situations.SickBrokers))
        {
            // Otherwise Kafka's own timeouts would deal with a sick broker first.
            SessionTimeout += 3000;
            MaxLag += 2500;
            MaxWait = Math.Max(MaxWait, 300);
            FetchBytes = 2000;
        }
    }

    /// <summary>Whether an <see cref="Operator"/> is at work.</summary>
    public bool HasMoves { get; }

    public Situations Situations { get; }

    public int Brokers { get; }

    public int Partitions { get; }

    /// <summary><c>min.insync.replicas</c> of partitions with three replicas.</summary>
    public int MinInSync { get; }

    /// <summary>Whether the cluster has eligible leader replicas (KIP-966).</summary>
    public bool HasElr { get; }

    public MetadataVersion MetadataVersion { get; }

    /// <summary>How long a message takes on average, in ms. Delays vary, so messages overtake each other.</summary>
    public int MeanDelay { get; }

    /// <summary>How late brokers learn of changes in the metadata, in ms on average.</summary>
    public int MetadataDelay { get; }

    /// <summary>The share of messages that get lost.</summary>
    public double Loss { get; }

    /// <summary>The share of requests that arrive twice.</summary>
    public double Doubling { get; }

    /// <summary>In ms.</summary>
    public int MeanTimeBetweenFaults { get; }

    public int SegmentBytes { get; }

    /// <summary><c>flush.messages=1</c>: then a loss of power costs nothing.</summary>
    public bool FlushesEveryRecord { get; }

    /// <summary><c>barnabas.replicate.before.ack</c>. The runs with slow flushes have the broker's defaults.</summary>
    public bool ReplicatesBeforeAck => Has(Situations.SlowFlushes);

    /// <summary>How much a fetch may return.</summary>
    public int FetchBytes { get; }

    /// <summary><c>broker.session.timeout.ms</c></summary>
    public int SessionTimeout { get; }

    /// <summary><c>broker.heartbeat.interval.ms</c></summary>
    public int HeartbeatInterval { get; }

    /// <summary><c>replica.lag.time.max.ms</c></summary>
    public int MaxLag { get; }

    /// <summary><c>replica.fetch.wait.max.ms</c></summary>
    public int MaxWait { get; }

    /// <summary>How many replicas have to remain in an ISR that a sick broker is taken out of.</summary>
    public int MinAfterBypass => Math.Max(2, MinInSync);

    public bool TombstonesExpire => Has(Situations.Compaction) && Has(Situations.ExpiringTombstones);

    /// <summary>Draws <c>fetch.min.bytes</c>, which is at times more than a fetch may return.</summary>
    public int MinBytesOf(Func<int, int> draw) => Has(Situations.FetchMinimums) && draw(2) == 0 ? 1 + draw(400) : 1;

    public bool Has(Situations situation) => (Situations & situation) != 0;
}
