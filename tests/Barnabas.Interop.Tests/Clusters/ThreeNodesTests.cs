using Barnabas.Interop.Tests.Brokers;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Three processes that are brokers and controllers, of which one at a time is killed or frozen.</summary>
public sealed class ThreeNodesTests(ThreeNodes nodes, SharedTools apache) : IClassFixture<ThreeNodes>, IClassFixture<SharedTools>
{
    [Fact]
    public async Task Topics_are_created_through_any_node_while_any_controller_is_killed_or_frozen()
    {
        Cluster cluster = nodes.Cluster;
        for (int killed = 0; killed < cluster.Brokers.Length; killed++)
        {
            await cluster.CreateTopicAsync(cluster.Brokers[killed]);
            await cluster.Brokers[killed].KillAsync();
            await cluster.CreateTopicAsync(cluster.Brokers[(killed + 1) % cluster.Brokers.Length]);
            await cluster.Brokers[killed].StartAsync();
            await cluster.WithoutLeaderAsync(static leader => leader.FreezeAsync(), static leader => leader.WakeAsync());
        }

        await cluster.AgreesAsync();
    }

    [Fact]
    public async Task A_group_reads_the_records_of_all_brokers_also_of_one_that_was_killed_and_is_back()
    {
        BrokerProcess[] brokers = nodes.Cluster.Brokers;
        await TopicAdmin.CreateAsync(brokers[0].Port, "orders", 6);
        string[] sent = [.. Enumerable.Range(0, 60).Select(static i => $"order-{i}")];
        (await Tool.KcatAsync(brokers[1].Bootstrap, "-P -t orders", string.Join('\n', sent))).Succeeded();
        await brokers[0].KillAsync();
        await brokers[0].StartAsync();

        var read = (await Tool.KcatAsync(brokers[2].Bootstrap, "-G readers -X auto.offset.reset=earliest -c 60 -q orders")).Succeeded();

        Assert.Equal(sent.Order(StringComparer.Ordinal), read.Lines.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Apache_dump_log_reads_the_metadata_as_ours_does()
    {
        using TemporaryDirectory directory = new();
        string log = Path.Combine(directory.Path, "00000000000000000000.log");
        File.Copy(Path.Combine(nodes.Cluster.Brokers[2].DataDirectory, "__cluster_metadata-0", Path.GetFileName(log)), log);
        string[] words = ["--cluster-metadata-decoder", "--files", log];
        string theirs = (await apache.RunAsync("dump-log", string.Join(' ', words))).Succeeded().Out;
        string ours = (await Tool.RunAsync(BrokerProcess.Executable(), ["dump-log", .. words])).Succeeded().Out;
        Assert.Contains("REGISTER_CONTROLLER_RECORD", theirs);
        Assert.Equal(theirs, ours);
    }
}
