using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Metadata.Balancing;

/// <summary>
/// Plans <see cref="Goal.Disks"/> and <see cref="Goal.Replicas"/>. Owned by one run of the planner. A volume's penalty
/// is the square of its distance from a band around the mean. So if racks are unequal and the mean is out of reach,
/// the brokers within each rack are still evened out.
/// </summary>
internal sealed class Evening(Layout layout, Goals goals)
{
    public const long NoiseBytes = 1 << 30;
    public const double StartTolerance = 0.2;
    public const double StopTolerance = 0.1;

    /// <summary>Swaps help only among few large replicas, and trying all pairs would take too long.</summary>
    private const int MaxSwapCandidates = 64;

    private readonly Placement[] _movable =
        Array.FindAll(layout.Partitions, p => p.IsMovable && !goals.IsResting(p.Partition.Name));

    private readonly double _hosts = layout.Hosts.Count(static host => host.IsOpen);
    private readonly HashSet<Volume> _givers = [];
    private double _tolerance = StartTolerance;
    private double _meanLoad;
    private double _meanReplicas;

    /// <summary>Returns false if nothing can be gained any more. Moves that serve both goals come first.</summary>
    public bool Improve()
    {
        if (layout.Open.Length < 2)
        {
            return false;
        }

        _meanLoad = layout.Open.Sum(static volume => volume.Bytes) / layout.Open.Sum(static volume => volume.Weight);
        _meanReplicas = layout.Hosts.Where(static host => host.IsOpen).Average(static host => host.Replicas);
        return Pursue(Goal.Disks, isThrifty: true) || Pursue(Goal.Disks, isThrifty: false) || Swap()
            || Pursue(Goal.Replicas, isThrifty: false);

        bool Pursue(Goal goal, bool isThrifty) => Sweep(goal, isFair: true, isThrifty) || Sweep(goal, isFair: false, isThrifty);
    }

    public IEnumerable<Remark> Notes() =>
        from volume in layout.Open
        where layout.Open.Length > 1 && volume.Load > _meanLoad && Excess(volume, 0, StartTolerance) > 0
        let largest = Array.Find(layout.Partitions, p => p.Sites.Exists(site => site.Volume == volume))!
        select new Remark(
            null,
            $"{volume.Path} of broker {volume.Host.Id} stays fuller than the others: its replicas are too large "
            + $"(up to {Wording.Size(largest.Bytes)}), bound to its rack, excluded, or have just moved");

    /// <summary>
    /// A fair move goes from a broker with more than its share of the topic to one with less. A thrifty one takes neither
    /// volume past the mean by much, and none that has given up a replica gets another.
    /// </summary>
    private bool Sweep(Goal goal, bool isFair, bool isThrifty)
    {
        bool hasMoved = false;
        foreach (Placement p in IsMet(goal) ? [] : Candidates(goal, isFair))
        {
            if (BestMove(p, goal, isFair, isThrifty) is (int slot, { } target))
            {
                _givers.Add(p.Sites[slot].Volume!);
                p.Move(slot, target, goal);
                _tolerance = StopTolerance;
                hasMoved = true;
                if (IsMet(goal))
                {
                    break;
                }
            }
        }

        return hasMoved;
    }

    private bool IsMet(Goal goal) => goal == Goal.Disks && !Array.Exists(layout.Open, IsOutside);

    /// <summary>
    /// Counts are evened out with the smallest replicas. Fair moves take all sizes, or a broker would be full before it
    /// has its share of the replicas.
    /// </summary>
    private IEnumerable<Placement> Candidates(Goal goal, bool isFair) => goal switch
    {
        Goal.Replicas => Enumerable.Reverse(_movable),
        _ when isFair => _movable.OrderBy(static p => p.Partition.Index),
        _ => _movable,
    };

    private (int Slot, Volume? Target) BestMove(Placement p, Goal goal, bool isFair, bool isThrifty)
    {
        (int, Volume?) best = default;
        double bestGain = 0;
        double share = p.Topic.Replicas / _hosts;
        int[] counts = p.Topic.On;
        for (int slot = p.Sites.Count - 1; slot >= 0; slot--)
        {
            Volume from = p.Sites[slot].Volume!;
            if (!from.IsOpen || (isFair && counts[from.Host.Index] <= share))
            {
                continue;
            }

            foreach (Volume to in layout.Open)
            {
                if (isFair && counts[to.Host.Index] >= share)
                {
                    continue;
                }

                double gain = goal == Goal.Disks ? DiskGain(from, to, p.Bytes) : ReplicaGain(p, from, to, share);
                if (gain > bestGain && MayMove(p, slot, to) && (!isThrifty || IsThrifty(from, to, p.Bytes)))
                {
                    best = (slot, to);
                    bestGain = gain;
                }
            }
        }

        return best;
    }

    private bool IsThrifty(Volume from, Volume to, long bytes) =>
        (from.Bytes - (bytes / 2.0)) / from.Weight > _meanLoad
        && (to.Bytes + (bytes / 2.0)) / to.Weight < _meanLoad
        && !_givers.Contains(to);

    private static bool MayMove(Placement p, int slot, Volume to) =>
        p.Allows(to.Host, slot) && p.RackGain(to.Host, slot) >= 0 && to.IsRoomyWith(p.Needed);

    private double DiskGain(Volume from, Volume to, long bytes)
    {
        double gap = from.Load - to.Load;
        if (gap <= _tolerance * _meanLoad || !(IsOutside(from) || IsOutside(to)))
        {
            return 0;
        }

        // A replica that nearly turns the difference around is not worth its bytes.
        double difference = 2 * gap / ((1 / from.Weight) + (1 / to.Weight));
        return difference < NoiseBytes || bytes > 0.75 * difference ? 0 : Relief(from, to, bytes);
    }

    /// <summary>The topic's spread counts first, and then that of all replicas.</summary>
    private double ReplicaGain(Placement p, Volume from, Volume to, double share)
    {
        int many = p.Topic.On[from.Host.Index];
        int few = p.Topic.On[to.Host.Index];
        int ofTopic = many - few;
        int ofAll = from.Host.Replicas - to.Host.Replicas;
        bool helps = IsUneven(many, few, share, noise: few == 0 ? 0 : 1)
            || (ofTopic > 0 && IsUneven(from.Host.Replicas, to.Host.Replicas, _meanReplicas, noise: 0));
        return helps && Relief(from, to, p.Bytes) >= 0 ? (ofTopic * 1e9) + ofAll : 0;
    }

    private bool IsUneven(int many, int few, double mean, int noise) =>
        many - few > 1 && many - few > _tolerance * mean
        && Math.Max(many - mean, mean - few) > Math.Max(noise, _tolerance * mean);

    private bool Swap()
    {
        if (IsMet(Goal.Disks))
        {
            return false;
        }

        var largest = layout.Open.ToDictionary(static volume => volume, static _ => new List<(Placement P, int Slot)>());
        foreach (Placement p in _movable)
        {
            for (int slot = 0; slot < p.Sites.Count; slot++)
            {
                if (largest.GetValueOrDefault(p.Sites[slot].Volume!) is { Count: < MaxSwapCandidates } list)
                {
                    list.Add((p, slot));
                }
            }
        }

        var swaps =
            from full in layout.Open
            from empty in layout.Open
            where DiskGain(full, empty, NoiseBytes / 2) > 0
            from large in largest[full]
            where MayMove(large.P, large.Slot, empty)
            from small in largest[empty]
            let bytes = large.P.Bytes - small.P.Bytes
            where bytes > large.P.Bytes / 10 && DiskGain(full, empty, bytes) > 0 && MayMove(small.P, small.Slot, full)
            select (full, empty, large, small);
        if (swaps.FirstOrDefault() is not { full: not null } swap)
        {
            return false;
        }

        swap.large.P.Move(swap.large.Slot, swap.empty, Goal.Disks);
        swap.small.P.Move(swap.small.Slot, swap.full, Goal.Disks);
        _tolerance = StopTolerance;
        return true;
    }

    private bool IsOutside(Volume volume) => Excess(volume, 0, _tolerance) > 0;

    private double Relief(Volume from, Volume to, long bytes) =>
        Penalty(from, 0) + Penalty(to, 0) - (Penalty(from, -bytes) + Penalty(to, bytes));

    private double Penalty(Volume volume, long added)
    {
        double excess = Excess(volume, added, StopTolerance);
        return excess > 0 ? excess * excess / volume.Weight : 0;
    }

    private double Excess(Volume volume, long added, double tolerance)
    {
        double share = _meanLoad * volume.Weight;
        return Math.Abs(volume.Bytes + added - share) - Math.Max(tolerance * share, NoiseBytes / 2);
    }
}
