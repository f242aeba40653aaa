using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Replicas;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Balancing;

/// <summary>Makes a plan and prints it; as JSON, in the format of <c>kafka-reassign-partitions</c>. Stateless.</summary>
internal static class PlanReport
{
    /// <exception cref="ToolException">Nothing of the goals is possible. If a part is, carrying it out reports the rest.</exception>
    public static BalancePlan Show(Invocation run, ClusterSnapshot cluster, Goals goals)
    {
        BalancePlan plan = Planner.Plan(cluster, goals);
        if (plan.IsImpossible)
        {
            throw new ToolException([BalanceText.Impossible, .. BalanceText.Few(plan.Refusals)]);
        }

        if (run.Results.Form == OutputForm.Json)
        {
            run.Out.WriteLine(Json(cluster, plan));
            return plan;
        }

        var listing = new Listing("Plan", "Broker", "Rack", "Replicas", "Leaders", "Size", "Disk");
        foreach (var (broker, before, after) in plan.Brokers)
        {
            listing.Add(
                broker.IsUp ? $"{broker.Id}" : $"{broker.Id} (down)",
                broker.Rack ?? "-",
                $"{before.Replicas} → {after.Replicas}",
                $"{before.Leaders} → {after.Leaders}",
                $"{Wording.Size(before.Bytes)} → {Wording.Size(after.Bytes)}",
                before.Percent is null ? "-" : $"{before.Percent} % → {after.Percent} %");
        }

        Table(run, listing);
        foreach (string line in BalanceText.Summary(plan, goals.Throttle).Concat(BalanceText.Few([.. plan.Notes, .. plan.Deferred])))
        {
            run.Results.Tell(PrintableText.Line(line));
        }

        run.Out.Flush();
        return plan;
    }

    public static void Table(Invocation run, Listing listing) => run.Results.Show(listing, writer => TabbedTable.Write(
        writer, [.. listing.Columns], [.. listing.Rows.Select(static row => Array.ConvertAll(row, static cell => $"{cell}"))]));

    private static string Json(ClusterSnapshot cluster, BalancePlan plan)
    {
        Dictionary<TopicPartition, ImmutableArray<int>> targets = [];
        Dictionary<TopicPartitionReplica, string> directories = [];
        foreach (PlannedMove move in plan.Moves)
        {
            var partition = new TopicPartition(move.Partition.Topic.Name, move.Partition.Index);
            targets[partition] = [.. move.Target];
            foreach (DiskSnapshot disk in move.Copies.Where(disk => cluster.Brokers[disk.Broker].Disks.Count > 1))
            {
                directories[new TopicPartitionReplica(partition, disk.Broker)] = disk.Path;
            }
        }

        return ReassignmentJson.Text(targets, directories);
    }
}
