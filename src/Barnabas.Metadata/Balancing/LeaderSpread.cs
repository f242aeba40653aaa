namespace Barnabas.Metadata.Balancing;

/// <summary>Plans <see cref="Goal.Leaders"/>, by write rate and then by count. Owned by one run of the planner.</summary>
internal sealed class LeaderSpread(Layout layout, Goals goals)
{
    private const double NoiseBytesPerSecond = 1 << 20;

    private readonly long[] _rates = new long[layout.Hosts.Length];
    private readonly int[] _counts = new int[layout.Hosts.Length];
    private double _tolerance = Evening.StartTolerance;
    private double _meanRate;
    private double _meanCount;

    public void Run()
    {
        Array.ForEach(layout.Partitions, p => Count(p, 1));
        double hosts = Math.Max(1, layout.Hosts.Count(static host => host.Replicas > 0));
        _meanRate = _rates.Sum() / hosts;
        _meanCount = _counts.Sum() / hosts;
        Placement[] movable = Array.FindAll(layout.Partitions, p => p.IsMovable && !goals.IsResting(p.Partition.Name));
        bool hasGained = true;
        while (hasGained)
        {
            hasGained = false;
            foreach (Placement p in movable)
            {
                hasGained |= Improve(p);
            }
        }

        foreach (Placement p in movable.Where(static p => p.Sites[0].Host.Id != p.Partition.Leader && MayLead(p, 0)))
        {
            p.Mark(Goal.Leaders);
        }
    }

    private static bool MayLead(Placement p, int slot)
    {
        Host host = p.Sites[slot].Host;
        return host.IsOpen && (p.Partition.Isr.Contains(host.Id) || !p.Partition.Replicas.Contains(host.Id));
    }

    private bool Improve(Placement p)
    {
        int from = p.Sites[0].Host.Index;
        long rate = p.Partition.BytesPerSecond;
        int best = 0;
        (double, int) bestGain = default;
        for (int slot = 1; slot < p.Sites.Count; slot++)
        {
            int to = p.Sites[slot].Host.Index;
            double relief = Penalty(_rates[from]) + Penalty(_rates[to])
                - (Penalty(_rates[from] - rate) + Penalty(_rates[to] + rate));
            int gap = _counts[from] - _counts[to];
            bool helps = (relief > 0 && _rates[from] - _rates[to] > _tolerance * _meanRate)
                || (relief >= 0 && gap > Math.Max(1, _tolerance * _meanCount));
            if (helps && (relief, gap).CompareTo(bestGain) > 0 && MayLead(p, slot))
            {
                best = slot;
                bestGain = (relief, gap);
            }
        }

        if (best > 0)
        {
            Site leader = p.Sites[best];
            Count(p, -1);
            p.Remove(best, Goal.Leaders);
            p.Insert(0, leader, Goal.Leaders);
            Count(p, 1);
            _tolerance = Evening.StopTolerance;
        }

        return best > 0;
    }

    private double Penalty(long rate)
    {
        double excess = Math.Abs(rate - _meanRate) - Math.Max(Evening.StopTolerance * _meanRate, NoiseBytesPerSecond);
        return excess > 0 ? excess * excess : 0;
    }

    private void Count(Placement p, int sign)
    {
        _rates[p.Sites[0].Host.Index] += sign * p.Partition.BytesPerSecond;
        _counts[p.Sites[0].Host.Index] += sign;
    }
}
