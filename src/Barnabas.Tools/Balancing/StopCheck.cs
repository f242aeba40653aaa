using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;

namespace Barnabas.Tools.Balancing;

/// <summary>What stopping a node would break. A warning is for what no restart could avoid, so waiting is of no use.</summary>
internal sealed record StopCheck(List<Remark> Errors, List<Remark> Warnings)
{
    /// <summary>The default of <c>controller.quorum.fetch.timeout.ms</c>.</summary>
    private const long MaxVoterLagMs = 2000;

    public static StopCheck Of(int node, ClusterSnapshot cluster, QuorumDescription? quorum)
    {
        var check = new StopCheck([], []);
        if (quorum?.Voters.Any(voter => voter.Id == node) == true)
        {
            check.AddQuorum(node, quorum, cluster);
        }

        foreach (PartitionSnapshot partition in cluster.Partitions.Values.Where(p => p.Leader >= 0 && p.Isr.Contains(node)))
        {
            int replicas = (partition.Target ?? partition.Replicas).Length;
            int minimum = partition.Topic.MinIsr;
            int left = partition.Isr.Count(id => id != node && IsResponsive(cluster, id));
            if (left < Math.Min(minimum, replicas - 1))
            {
                string text = $"would have {Wording.Count(left, "replica")} in sync, and min.insync.replicas is {minimum}";
                check.Errors.Add(new Remark(partition.Name, text));
            }
            else if (left < minimum)
            {
                string text = $"refuses writes during any restart: it has {Wording.Count(replicas, "replica")}, and needs {minimum}";
                check.Warnings.Add(new Remark(partition.Name, text));
            }
        }

        check.Errors.AddRange(cluster.HiddenOn(disk => disk.Broker == node));
        return check;
    }

    /// <summary>Returns null for a cluster on ZooKeeper.</summary>
    public static async Task<QuorumDescription?> QuorumAsync(AdminClient admin, CancellationToken cancellation)
    {
        try
        {
            return await admin.DescribeMetadataQuorumAsync(null, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.UnsupportedVersion)
        {
            return null;
        }
    }

    public static bool IsCurrent(QuorumDescription quorum, QuorumReplica node) =>
        quorum.Voters.Max(static voter => voter.LastCaughtUpTimestamp) is { } newest
            ? newest - node.LastCaughtUpTimestamp <= MaxVoterLagMs
            : node.LogEndOffset >= quorum.HighWatermark;

    /// <summary>A broker that has just died stays in the metadata for some seconds.</summary>
    private static bool IsResponsive(ClusterSnapshot cluster, int id) => cluster.Brokers.GetValueOrDefault(id) is not { Disks: [] };

    private void AddQuorum(int node, QuorumDescription quorum, ClusterSnapshot cluster)
    {
        int majority = (quorum.Voters.Length / 2) + 1;
        int[] behind = [.. quorum.Voters.Where(voter => voter.Id != node && !Counts(voter)).Select(static voter => voter.Id)];
        if (quorum.Voters.Length <= majority)
        {
            Warnings.Add(new Remark(null, $"A quorum of {Wording.Count(quorum.Voters.Length, "voter")} is down during any restart"));
        }
        else if (quorum.Voters.Length - 1 - behind.Length < majority)
        {
            Errors.Add(new Remark(null, $"The quorum would lose its majority, because voter {string.Join(", ", behind)} is down or behind"));
        }

        bool Counts(QuorumReplica voter) => IsResponsive(cluster, voter.Id) && IsCurrent(quorum, voter);
    }
}
