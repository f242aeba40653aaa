namespace Barnabas.Metadata.Balancing;

/// <summary>
/// Watches the moves that are not in the journal, so that nothing waits for one that never ends. It cancels none.
/// Pure, and owned by an executor.
/// </summary>
internal sealed class ForeignMoves
{
    /// <summary>The metadata may still show a move that has just ended.</summary>
    private const long GraceMs = 10_000;

    /// <summary>Smaller than a <see cref="MoveTrend"/>, because nothing limits the number of these moves.</summary>
    private Dictionary<PartitionName, Gain> _gains = [];

    public static string RouteOf(PartitionSnapshot partition) =>
        partition.Target is { } target ? $"to {string.Join(',', target)}" : "to another directory";

    /// <summary>Call this when the round has the journal's moves.</summary>
    public void Follow(Round round)
    {
        var own = round.Running.Concat(round.Ended).Select(static move => move.Partition).ToHashSet();
        Dictionary<PartitionName, Gain> gains = [];
        foreach (PartitionSnapshot partition in round.Cluster.Partitions.Values.Where(p => p.IsMoving && !own.Contains(p.Name)))
        {
            long left = round.Cluster.IncomingOf(partition).Sum(static copy => copy.Bytes);
            var now = new Gain(partition.Target ?? [], left, round.NowMs);
            Gain last = _gains.GetValueOrDefault(partition.Name, now);

            // A target that has just started has more left than one that was down.
            bool hasGained = left < last.Left || (last.Left == 0 && left > 0) || !last.Target.SequenceEqual(now.Target);
            Gain gain = hasGained ? now : last;
            gains[partition.Name] = gain;
            round.Foreign[partition.Name] = ErrorOf(round.Cluster, partition, round.NowMs - gain.AtMs);
        }

        _gains = gains;
    }

    private static string? ErrorOf(ClusterSnapshot cluster, PartitionSnapshot partition, long idleMs)
    {
        // An old replica that is offline need not prevent the end, so this waits until no other one is left to copy.
        int[] missing = [.. (partition.Target ?? []).Except(partition.Isr)];
        if (idleMs >= GraceMs && missing.Length > 0 && missing.All(id => !cluster.IsUp(id) || partition.Offline.Contains(id)))
        {
            return $"cannot end while broker {string.Join(',', missing)} or its disk is down";
        }

        return idleMs >= MoveTrend.StallMs ? "has made no progress for ten minutes" : null;
    }

    /// <summary>The least that a move has had left to copy, and when.</summary>
    private sealed record Gain(int[] Target, long Left, long AtMs);
}
