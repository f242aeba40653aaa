namespace Barnabas.Metadata.Balancing;

/// <summary>
/// Plans <see cref="Goal.Leaders"/>: by write rate, then by the count within each topic, and then by the count of all.
/// No change worsens an earlier of these, so the search ends. Owned by one run of the planner.
/// </summary>
internal sealed class LeaderSpread(Layout layout, Goals goals)
{
    private const double NoiseBytesPerSecond = 1 << 20;

    private readonly long[] _rates = new long[layout.Hosts.Length];
    private readonly int[] _counts = new int[layout.Hosts.Length];
    private readonly double _hosts = Math.Max(1, layout.Hosts.Count(static host => host.Replicas > 0));
    private double _tolerance = Evening.StartTolerance;
    private double _meanRate;
    private double _meanCount;

    public void Run()
    {
        Array.ForEach(layout.Partitions, p => Count(p, 0, 1));
        _meanRate = _rates.Sum() / _hosts;
        _meanCount = _counts.Sum() / _hosts;
        Placement[] movable = Array.FindAll(layout.Partitions, p => p.IsMovable && !goals.IsResting(p.Partition.Name));

        // The replicas keep their order until the end, so a leader that is chosen again leaves nothing to reassign.
        int[] leaders = new int[movable.Length];
        bool hasGained = true;
        while (hasGained)
        {
            hasGained = false;
            for (int index = 0; index < movable.Length; index++)
            {
                hasGained |= Improve(movable[index], ref leaders[index]);
            }
        }

        foreach (var (p, slot) in movable.Zip(leaders))
        {
            Site leader = p.Sites[slot];
            if (slot > 0 || (leader.Host.Id != p.Partition.Leader && MayLead(p, 0)))
            {
                p.Remove(slot, Goal.Leaders);
                p.Insert(0, leader, Goal.Leaders);
            }
        }
    }

    private static bool MayLead(Placement p, int slot)
    {
        Host host = p.Sites[slot].Host;
        return host.IsOpen && (p.Partition.Isr.Contains(host.Id) || !p.Partition.Replicas.Contains(host.Id));
    }

    private bool Improve(Placement p, ref int leader)
    {
        int from = p.Sites[leader].Host.Index;
        int best = leader;
        (double, int, int) bestGain = default;
        for (int slot = 0; slot < p.Sites.Count; slot++)
        {
            if (slot != leader && GainOf(p, from, p.Sites[slot].Host.Index) is { } gain
                && gain.CompareTo(bestGain) > 0 && MayLead(p, slot))
            {
                best = slot;
                bestGain = gain;
            }
        }

        if (best == leader)
        {
            return false;
        }

        Count(p, leader, -1);
        Count(p, best, 1);
        leader = best;
        _tolerance = Evening.StopTolerance;
        return true;
    }

    /// <summary>Returns null if the change is not worth making.</summary>
    private (double Relief, int OfTopic, int OfAll)? GainOf(Placement p, int from, int to)
    {
        long rate = p.Partition.BytesPerSecond;
        double relief = Penalty(_rates[from]) + Penalty(_rates[to])
            - (Penalty(_rates[from] - rate) + Penalty(_rates[to] + rate));
        int ofTopic = p.Topic.Leaders[from] - p.Topic.Leaders[to];
        int ofAll = _counts[from] - _counts[to];
        bool evensRates = relief > 0 && _rates[from] - _rates[to] > _tolerance * _meanRate;
        bool evensCounts = IsUneven(ofTopic, p.Topic.Partitions / _hosts) || (ofTopic > 0 && IsUneven(ofAll, _meanCount));
        return evensRates || (evensCounts && relief >= 0) ? (relief, ofTopic, ofAll) : null;
    }

    private bool IsUneven(int gap, double mean) => gap > 1 && gap > _tolerance * mean;

    private double Penalty(long rate)
    {
        double excess = Math.Abs(rate - _meanRate) - Math.Max(Evening.StopTolerance * _meanRate, NoiseBytesPerSecond);
        return excess > 0 ? excess * excess : 0;
    }

    private void Count(Placement p, int slot, int sign)
    {
        int host = p.Sites[slot].Host.Index;
        _rates[host] += sign * p.Partition.BytesPerSecond;
        _counts[host] += sign;
        p.Topic.Leaders[host] += sign;
        p.Topic.Partitions += sign;
    }
}
