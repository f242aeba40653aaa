using static Barnabas.Protocol.Diagnostics.Wording;

namespace Barnabas.Metadata.Balancing;

/// <summary>The words that the commands, the log and the console share. Stateless.</summary>
internal static class BalanceText
{
    public const string Impossible = "This is not possible, and nothing was changed:";
    public const string NoWayBack = "cannot be moved back before its old replicas are in sync";
    public const string MovesGoOn =
        "The moves in progress go on, with their throttles. Run the command again to finish, or 'barnabas balance --cancel'.";

    public static string Reason(Goal goal) => goal switch
    {
        Goal.Heal => "to replace lost replicas",
        Goal.Drain => "to empty a broker or a disk",
        Goal.Factor => "to change the replication factor",
        Goal.Racks => "to even out the racks",
        Goal.Room => $"to relieve disks that are more than {Volume.MaxPercent} % full",
        Goal.Disks => "to fill the disks evenly",
        Goal.Replicas => "to spread the replicas",
        _ => "to spread the leaders",
    };

    public static string GrowthEnded(string topic) =>
        $"{topic} no longer grows with the cluster. To add replicas, use 'barnabas topics --alter --replication-factor'";

    public static string Hidden(int partitions) =>
        $"{Count(partitions, "partition")} cannot be checked or moved without the right to describe all topics";

    public static string NoLeader(ClusterSnapshot cluster, PartitionSnapshot partition)
    {
        var (topic, index) = partition.Name;
        string election = $"'barnabas leader-election --election-type unclean --topic {topic} --partition {index}'";
        string givingUp = partition.Replicas.Except(partition.Offline).Any(cluster.IsUp)
            ? $"give up the records that the running ones lack with {election}"
            : "give up its records: delete the topic, or start only this partition anew as docs/operate/nodes.md says";
        return $"has no leader to copy from. Bring one of its replicas back, or {givingUp}";
    }

    /// <summary>A sentence for each reason, and one for the cost.</summary>
    public static IEnumerable<string> Summary(BalancePlan plan, long throttle)
    {
        if (plan.Notes.Concat(plan.Refusals).Any(static remark => remark.IsAboutHidden))
        {
            yield return "This plan is incomplete.";
        }

        foreach (var moves in plan.Moves.GroupBy(static move => move.Goal))
        {
            yield return $"Changes {Count(moves.Count(), "partition")} {Reason(moves.Key)}.";
        }

        if (plan.Refusals.Count(static remark => remark.Partition is not null) is > 0 and var refused)
        {
            yield return $"{Count(refused, "partition")} cannot be changed as asked.";
        }

        string copies = Count(plan.Moves.Sum(static move => move.Copies.Length), "replica");
        yield return plan.Moves.Count == 0
            ? "Nothing to move."
            : $"Copies {copies} ({Size(plan.Bytes)}) in {Estimate(plan.BusiestBytes / throttle)} at {Size(throttle)}/s.";
    }

    /// <summary>The first few, because one cause may concern thousands of partitions.</summary>
    public static IEnumerable<string> Few(IReadOnlyCollection<Remark> remarks)
    {
        const int Shown = 10;
        var lines = remarks.Take(Shown).Select(static remark => $"{remark}.");
        return remarks.Count > Shown ? lines.Append($"And {remarks.Count - Shown} more.") : lines;
    }

    private static string Estimate(long seconds) => seconds < 60 ? "less than a minute" : $"about {Duration(seconds)}";
}
