using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Interop.Tests.Durability;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>kafka-python writes with its defaults, which include acks=1, while the leaders of three nodes change.</summary>
public sealed class DefaultProducerTests
{
    private const string Topic = "clicks";
    private const int RecordsPerStep = 300;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(90);
    private static readonly ImmutableArray<int> Nodes = [1, 2, 3];

    [Fact]
    public async Task No_kill_stop_election_or_move_loses_an_acknowledged_record()
    {
        Tool.RequirePython("kafka");
        await using Cluster cluster = await Cluster.StartAsync(BrokerKind.Barnabas, BrokerKind.Barnabas, BrokerKind.Barnabas);
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = cluster.Bootstrap });
        await NumberedRecords.CreateAsync(cluster.Brokers[0], Topic, "1:2:3,2:3:1,3:1:2");
        using var producer = StormProducer.WithDefaults(cluster.Bootstrap, Topic, Nodes.Length);

        for (int index = 0; index < (Storm.IsOn ? Nodes.Length : 1); index++)
        {
            // This node is the preferred leader of the partition with the same index.
            BrokerProcess node = cluster.Brokers[index];
            ImmutableArray<int> others = Nodes.RemoveAt(index);
            await ElectAsync(index);
            await KillAheadOfFollowersAsync(cluster, index);
            await node.StartAsync();

            await ElectAsync(index);
            await node.StopAsync();
            await node.StartAsync();

            await ElectAsync(index);
            await MoveAsync(index, others);
            await MoveAsync(index, [Nodes[index], .. others]);
        }

        await producer.FinishAsync();
        await UntilAsync("all replicas are in sync", static partitions => partitions.All(IsInSync));
        string[] acknowledged = [.. producer.Delivered.Select(static one => $"{one.Partition}:{one.Offset}:{one.Number}")];
        ToolResult stored = await Tool.KcatAsync(cluster.Bootstrap, $@"-C -t {Topic} -e -q -f %p:%o:%s\n");
        Assert.Empty(acknowledged.Except(stored.Succeeded().Lines));

        async Task ElectAsync(int index)
        {
            await UntilAsync("all replicas are in sync", static partitions => partitions.All(IsInSync));
            await Poll.UntilAsync($"node {Nodes[index]} leads", Bound, async () =>
            {
                await admin.ElectLeadersAsync(ElectionType.Preferred, [new TopicPartition(Topic, index)]);
                return (await DescribeAsync())?[index].Leader?.Id == Nodes[index];
            });
            await producer.AwaitMoreAsync(RecordsPerStep);
        }

        async Task MoveAsync(int index, ImmutableArray<int> replicas)
        {
            Dictionary<TopicPartition, ImmutableArray<int>?> move = new() { [new TopicPartition(Topic, index)] = replicas };
            (await admin.AlterPartitionReassignmentsAsync(move)).EnsureSuccess();
            await UntilAsync(
                "the move has ended", partitions => partitions[index].Replicas.Length == replicas.Length && IsInSync(partitions[index]));
            await producer.AwaitMoreAsync(RecordsPerStep);
        }

        Task UntilAsync(string what, Func<PartitionDescription[], bool> isReached) =>
            Poll.UntilAsync(what, Bound, async () => await DescribeAsync() is { } partitions && isReached(partitions));

        // Null while the responding node does not know the topic yet.
        async Task<PartitionDescription[]?> DescribeAsync()
        {
            var described = (await admin.DescribeTopicsAsync([Topic]))[Topic];
            return described.IsSuccess ? [.. described.Value.Partitions.OrderBy(static one => one.Partition)] : null;
        }
    }

    /// <summary>Healthy followers lag too little for a kill to show a premature acknowledgement, so they are frozen first.</summary>
    private static async Task KillAheadOfFollowersAsync(Cluster cluster, int index)
    {
        BrokerProcess leader = cluster.Brokers[index];
        BrokerProcess[] followers = [.. cluster.Brokers.Where(node => node != leader)];
        await Task.WhenAll(followers.Select(static node => node.FreezeAsync()));
        ToolResult probe = await Tool.KcatAsync(leader.Bootstrap, $"-P -t {Topic} -p {index} -X acks=all -X message.timeout.ms=1000", "probe\n");
        await leader.KillAsync();
        await Task.WhenAll(followers.Select(static node => node.WakeAsync()));
        Assert.NotEqual(0, probe.ExitCode);
    }

    private static bool IsInSync(PartitionDescription partition) => partition.InSyncReplicas.Length == partition.Replicas.Length;
}
