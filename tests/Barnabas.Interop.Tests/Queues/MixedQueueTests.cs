using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Interop.Tests.Clusters;

namespace Barnabas.Interop.Tests.Queues;

/// <summary>A queue whose leader and coordinators move between a node of Apache Kafka 4.4 and one of ours. A third node only keeps the quorum.</summary>
public sealed class MixedQueueTests
{
    private const int Apache = 1;
    private const int Ours = 2;
    private const string DeadLetters = "dlq.jobs";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(120);

    /// <summary>The topics whose leaders are the queue's leader, its group coordinator and its share coordinator, and that of its dead letters.</summary>
    private static readonly string[] Topics = [JavaQueue.Topic, "__consumer_offsets", "__share_group_state", DeadLetters];

    [Fact]
    public async Task Each_side_continues_the_half_settled_queue_of_the_other()
    {
        Storm.Require();
        await JavaProgram.RequireAsync("4.4");
        (string Key, string Value)[] settings = [.. JavaQueue.Settings, ("auto.leader.rebalance.enable", "false")];
        await using Cluster cluster = await Cluster.StartAsync(
            node => Array.ForEach(settings, one => node.Set(one.Key, one.Value)), BrokerKind.Apache44, BrokerKind.Barnabas, BrokerKind.Barnabas);
        await cluster.AgreesAsync();
        await using AdminClient admin = new(new AdminOptions { BootstrapServers = cluster.Brokers[2].Bootstrap });

        // Dead letters need this level, which a cluster has from the start only if Apache's node is elected first.
        (await admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["share.version"] = new(2) })).EnsureSuccess();
        (await admin.CreateTopicsAsync(Topics.Select(static topic => new NewTopic(topic)
        {
            Assignments = [[Apache, Ours]],
            Configs = topic == DeadLetters ? ImmutableDictionary<string, string>.Empty.Add("errors.deadletterqueue.group.enable", "true") : [],
        }))).EnsureSuccess();
        using JavaQueue queue = await JavaQueue.StartAsync("4.4", admin, cluster.Brokers[2].Bootstrap);
        await queue.ConfigureAsync("mailers", ConfigAlteration.Set("errors.deadletterqueue.topic.name", DeadLetters));
        await queue.ConfigureAsync("billers");

        await ElectAsync(admin, Apache, Apache, Ours, Ours);
        await LeaveHalfSettledAsync();
        foreach (var (killed, survivor) in new[] { (Apache, Ours), (Ours, Apache) })
        {
            await cluster.Brokers[killed - 1].KillAsync();
            await LeadAsync(admin, inSync: 1, survivor, survivor, survivor, survivor);
            await ContinueAsync();
            await cluster.Brokers[killed - 1].StartAsync();
            await LeadAsync(admin, inSync: 2, survivor, survivor, survivor, survivor);
        }

        await ElectAsync(admin, Ours, Ours, Apache, Apache);
        await ContinueAsync();
        await queue.FinishAsync("mailers");

        // Our group coordinator has not yet initialized state at Apache's share coordinator.
        await queue.WorkAsync("billers");
        await Poll.UntilAsync($"the dead letters are those of {string.Join(", ", queue.Rejected)}", Bound, async () =>
        {
            string[] headers = (await Tool.KcatAsync(cluster.Bootstrap, $"-C -t {DeadLetters} -e -q", null, "-f", "%h\n")).Succeeded().Lines;
            var offsets = headers.SelectMany(static line => line.Split(','))
                .Where(static header => header.StartsWith("__dlq.errors.offset=", StringComparison.Ordinal));
            return offsets.ToHashSet().SetEquals(queue.Rejected.Select(static offset => $"__dlq.errors.offset={offset}"));
        }, 500);

        async Task<string> LeaveHalfSettledAsync()
        {
            await queue.ProduceAsync("ra", "a", "x", "rx");
            return await queue.WorkAsync("mailers");
        }

        async Task ContinueAsync()
        {
            await queue.HasItsLagAsync("mailers");
            Assert.Contains(":2", await LeaveHalfSettledAsync(), StringComparison.Ordinal);
        }
    }

    /// <summary>Makes these nodes the leaders of <see cref="Topics"/>.</summary>
    private static async Task ElectAsync(AdminClient admin, params int[] leaders)
    {
        var targets = Topics.Zip(leaders).ToDictionary(
            static pair => new TopicPartition(pair.First, 0), static pair => (ImmutableArray<int>?)[pair.Second, Apache + Ours - pair.Second]);
        (await admin.AlterPartitionReassignmentsAsync(targets)).EnsureSuccess();
        await Poll.UntilAsync($"the nodes {string.Join(", ", leaders)} are elected", Bound, async () =>
        {
            await admin.ElectLeadersAsync(ElectionType.Preferred, targets.Keys);
            return await AreLeadersAsync(admin, inSync: 2, leaders);
        }, 200);
    }

    private static Task LeadAsync(AdminClient admin, int inSync, params int[] leaders) =>
        Poll.UntilAsync($"the nodes {string.Join(", ", leaders)} lead with {inSync} replicas in sync", Bound,
            () => AreLeadersAsync(admin, inSync, leaders), 200);

    private static async Task<bool> AreLeadersAsync(AdminClient admin, int inSync, int[] leaders)
    {
        var described = await admin.DescribeTopicsAsync(Topics);
        return Topics.Zip(leaders).All(pair =>
            described[pair.First] is { IsSuccess: true, Value.Partitions: [var partition] }
                && partition.Leader?.Id == pair.Second && partition.InSyncReplicas.Length == inSync);
    }
}
