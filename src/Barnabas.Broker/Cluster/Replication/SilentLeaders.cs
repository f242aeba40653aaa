using Barnabas.Broker.Checks;
using Barnabas.Client.Clusters;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Network.Brokers;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Reports the running leaders from which this broker cannot fetch. Their ISRs only show that the followers are missing.
/// Thread-safe.
/// </summary>
internal sealed class SilentLeaders(Func<MetadataImage> metadata, TimeProvider time)
{
    /// <summary>A leader that has died is fenced meanwhile, and a lost connection is opened again.</summary>
    public const long MinSilenceMs = 5000;

    private readonly Lock _gate = new();
    private readonly List<Silence> _silences = [];

    /// <summary>Notes a request without a response. The silence lasts until the result is disposed.</summary>
    public IDisposable Begin(BrokerNode leader, string reason)
    {
        var silence = new Silence(this, leader, reason, time.MonotonicMs);
        lock (_gate)
        {
            _silences.Add(silence);
        }

        return silence;
    }

    public void Check(Inspection inspection)
    {
        Silence[] lasting;
        lock (_gate)
        {
            lasting = [.. _silences.Where(silence => time.MonotonicMs - silence.SinceMs >= MinSilenceMs)];
        }

        MetadataImage image = metadata();
        int follower = inspection.NodeId;
        ILookup<int, PartitionName>? followed = null;
        foreach (Silence silence in lasting.DistinctBy(static one => one.Leader.Id).Where(one => image.Cluster.IsActive(one.Leader.Id)))
        {
            BrokerNode leader = silence.Leader;
            followed ??= ReplicasByLeader(image.Topics, follower);
            Problem problem = ProblemKind.LeaderUnreachable.Of(
                $"Broker {follower} cannot fetch from broker {leader.Id} at {leader.Host}:{leader.Port}.",
                $"Check the firewall, the name and the login between the two nodes. If all followers of node {leader.Id} report "
                    + "this, check that node's inter-broker listener.");
            inspection.Report(problem with { Nodes = [follower, leader.Id], Partitions = [.. followed[leader.Id]], Details = [silence.Reason] });
        }
    }

    private static ILookup<int, PartitionName> ReplicasByLeader(TopicsImage topics, int broker)
    {
        var replicas = from topic in topics.ById.Values
                       from partition in topic.Partitions.Index().Where(one => one.Item.Replicas.Contains(broker))
                       orderby topic.Name, partition.Index
                       select (partition.Item.Leader, Name: new PartitionName(topic.Name, partition.Index));
        return replicas.ToLookup(static one => one.Leader, static one => one.Name);
    }

    private sealed class Silence(SilentLeaders owner, BrokerNode leader, string reason, long sinceMs) : IDisposable
    {
        public BrokerNode Leader => leader;

        public string Reason => reason;

        public long SinceMs => sinceMs;

        public void Dispose()
        {
            lock (owner._gate)
            {
                owner._silences.Remove(this);
            }
        }
    }
}
