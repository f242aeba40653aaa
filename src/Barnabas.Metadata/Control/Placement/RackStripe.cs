namespace Barnabas.Metadata.Control.Placement;

/// <summary>Hands out racks round-robin, and brokers round-robin within each rack. Used by a single placement.</summary>
internal sealed class RackStripe
{
    private readonly Random _random;
    private readonly Rack[] _racks;
    private int _round;
    private int _firstRack;

    public RackStripe(IEnumerable<UsableBroker> brokers, Random random)
    {
        _random = random;
        var byName = new SortedDictionary<string, Rack>(StringComparer.Ordinal);
        foreach (UsableBroker broker in brokers)
        {
            // Brokers without a rack share the empty key; the slash keeps a real rack name from ever being equal to it.
            string name = broker.Rack is null ? "" : "/" + broker.Rack;
            if (!byName.TryGetValue(name, out Rack? rack))
            {
                byName.Add(name, rack = new Rack());
            }

            (broker.Fenced ? rack.Fenced : rack.Unfenced).Add(broker.Id);
            BrokerCount++;
            UnfencedCount += broker.Fenced ? 0 : 1;
        }

        _racks = [.. byName.Values];
        foreach (Rack rack in _racks)
        {
            rack.Unfenced.Start(random);
            rack.Fenced.Start(random);
        }

        _firstRack = _racks.Length == 0 ? 0 : random.Next(_racks.Length);
    }

    public int BrokerCount { get; }

    public int UnfencedCount { get; }

    /// <summary>The replicas of the next partition. There must be at least one unfenced broker, and as many brokers as replicas.</summary>
    public IReadOnlyList<int> Next(int replicationFactor)
    {
        // After one partition for each broker the stripes would repeat. Shuffling gives the brokers new neighbors.
        if (_round == UnfencedCount && UnfencedCount > 1)
        {
            Shuffle();
            _round = 0;
        }

        _firstRack %= _racks.Length;
        var replicas = new List<int>(replicationFactor);
        int leaderRack = _firstRack;
        int? leader;
        while ((leader = _racks[leaderRack].Unfenced.Next(_round)) is null)
        {
            leaderRack = (leaderRack + 1) % _racks.Length;
        }

        replicas.Add(leader.Value);

        bool skipLeaderRack = true;
        int rack = _firstRack;
        while (replicas.Count < replicationFactor)
        {
            if (skipLeaderRack && rack == leaderRack)
            {
                skipLeaderRack = false;
            }
            else if (_racks[rack].Next(_round) is { } broker)
            {
                replicas.Add(broker);
            }

            rack = (rack + 1) % _racks.Length;
        }

        _round++;
        _firstRack++;
        return replicas;
    }

    private void Shuffle()
    {
        _random.Shuffle(_racks);
        foreach (Rack rack in _racks)
        {
            rack.Unfenced.Shuffle(_random);
            rack.Fenced.Shuffle(_random);
        }
    }

    private sealed class Rack
    {
        public BrokerRing Unfenced { get; } = new();

        public BrokerRing Fenced { get; } = new();

        public int? Next(int round) => Unfenced.Next(round) ?? Fenced.Next(round);
    }
}
