namespace Barnabas.Interop.Tests.Clusters;

/// <summary>
/// Three nodes, of which one at a time is taken away, and clients that do not notice: no record that was acknowledged is lost, doubled or out of order, groups go on from their
/// committed offsets, and no call or callback has an error. With <c>./test.sh --storm</c> nodes are killed until the clients have written a million records,
/// and sessions have their default length.
/// </summary>
public sealed class ReplicationTests(ITestOutputHelper output)
{
    private static readonly BrokerKind[] Ours = [BrokerKind.Barnabas, BrokerKind.Barnabas, BrokerKind.Barnabas];

    /// <summary>The limit for a test that shares two cores with others. It is well below the two minutes after which the load gives up.</summary>
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan AfterDeath = TimeSpan.FromSeconds(Storm.IsOn ? 3 : 15), AfterSilence = Storm.IsOn ? TimeSpan.FromSeconds(9 + 2) : Generous;

    private static long Records => Storm.IsOn ? 1_000_000 : 0;

    [Fact]
    public async Task Clients_do_not_notice_that_each_node_is_killed_frozen_restarted_or_wiped()
    {
        await using LoadedCluster cluster = await LoadedCluster.StartAsync(Ours);
        BrokerProcess[] nodes = cluster.Nodes;
        TimeSpan shortest = await KillAsync(cluster, nodes);
        Assert.True(shortest.TotalMilliseconds < BrokerProcess.ShortSessionMs, $"No death was noticed before the session's end: the shortest pause was {shortest}.");

        foreach (BrokerProcess node in nodes.Take(Storm.IsOn ? 3 : 1))
        {
            await cluster.BalanceAsync();
            await node.FreezeAsync();
            Judge("A node frozen", await cluster.GoOnAsync(), AfterSilence);
            await node.WakeAsync();
            await cluster.AwaitInSyncAsync();
        }

        await cluster.WithoutAnyErrorAsync(async () =>
        {
            foreach (BrokerProcess node in nodes)
            {
                await node.StopAsync();
                await cluster.GoOnAsync();
                await cluster.ReturnAsync(node);
            }
        });

        await nodes[2].KillAsync();
        Directory.Delete(nodes[2].DataDirectory, recursive: true);
        await nodes[2].FormatAsync();
        await cluster.ReturnAsync(nodes[2]);

        await cluster.FinishAsync();
        Assert.All(
            Enumerable.Range(0, LoadedCluster.Partitions).Select(static partition => $"ours-{partition}/00000000000000000000.log"),
            segment => Assert.Equal(File.ReadAllBytes(Path.Combine(nodes[0].DataDirectory, segment)), File.ReadAllBytes(Path.Combine(nodes[2].DataDirectory, segment))));
    }

    /// <summary>Clients still reach the node, which goes on believing that it leads. Its consumers get no error until it disconnects them.</summary>
    [Fact]
    public async Task A_node_that_is_cut_off_is_replaced_and_catches_up()
    {
        using ClusterNetwork network = await ClusterNetwork.CreateAsync(3);
        await using LoadedCluster cluster = await LoadedCluster.StartAsync(Ours, network);

        await CutAsync(1, network.SilenceAsync, network.DeafenAsync);
        await CutAsync(2, network.SilenceAsync);
        if (Storm.IsOn)
        {
            await CutAsync(3, network.DeafenAsync);
        }

        await cluster.FinishAsync();

        async Task CutAsync(int node, params Func<int, Task>[] cuts)
        {
            await cluster.BalanceAsync();
            await Task.WhenAll(cuts.Select(cut => cut(node)));
            Judge($"Node {node} cut off", await cluster.GoOnAsync(withGroups: false), AfterSilence);
            if (Storm.IsOn)
            {
                await cluster.GoOnAsync();
            }

            await network.HealAsync();
            await cluster.GoOnAsync();
            await cluster.AwaitInSyncAsync();
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Our_nodes_and_those_of_Apache_Kafka_replicate_each_other(int ours)
    {
        ApacheKafka.Require();
        Storm.Require(when: ours == 1);
        await using LoadedCluster cluster = await LoadedCluster.StartAsync(
            [.. Enumerable.Range(0, 3).Select(node => node < ours ? BrokerKind.Barnabas : BrokerKind.Apache)]);
        await KillAsync(cluster, Records > 0 ? cluster.Nodes : [cluster.Nodes[0], cluster.Nodes[2]]);
        await cluster.FinishAsync();
    }

    /// <summary>Kills these nodes one after the other, each while it leads some partitions and follows the rest, and again if there are to be more records.</summary>
    /// <returns>The shortest time that the producers had to wait.</returns>
    private async Task<TimeSpan> KillAsync(LoadedCluster cluster, BrokerProcess[] nodes)
    {
        TimeSpan shortest = TimeSpan.MaxValue;
        do
        {
            foreach (BrokerProcess node in nodes)
            {
                await cluster.BalanceAsync();
                Pauses pauses = await cluster.KillAsync(node);
                await cluster.ReturnAsync(node);
                // A controller of Apache Kafka waits for the end of the session.
                TimeSpan limit = cluster.Nodes.All(static other => other.Kind == BrokerKind.Barnabas) ? AfterDeath : Generous;
                Judge($"{node.Kind} node {Array.IndexOf(cluster.Nodes, node) + 1} killed, {cluster.Acknowledged} records so far", pauses, limit);
                shortest = pauses.Longest < shortest ? pauses.Longest : shortest;
            }
        }
        while (cluster.Acknowledged < Records);
        return shortest;
    }

    private void Judge(string what, Pauses pauses, TimeSpan limit)
    {
        output.WriteLine($"{what}: {pauses}");
        Assert.True(pauses.Longest <= limit, $"{what}: {pauses}, but the limit is {limit.TotalSeconds} s.");
    }
}
