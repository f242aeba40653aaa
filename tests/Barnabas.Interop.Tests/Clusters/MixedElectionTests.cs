namespace Barnabas.Interop.Tests.Clusters;

public sealed class MixedElectionTests
{
    [Fact]
    public async Task An_intact_replica_of_Apache_Kafka_is_elected_over_a_last_leader_that_has_lost_its_end()
    {
        ApacheKafka.Require("4.4");
        await using Cluster cluster = await Cluster.StartSeparateAsync(BrokerKind.Barnabas, BrokerKind.Apache44);
        BrokerProcess ours = cluster.Brokers[0];
        BrokerProcess apache = cluster.Brokers[1];
        string[] replicas = ["--replica-assignment", $"{cluster.IdOf(ours)}:{cluster.IdOf(apache)}", "--config", "min.insync.replicas=2"];
        string[] unflushed = ["--config", "barnabas.flush.before.ack=false"];
        (await ours.ToolAsync("topics", ["--bootstrap-server", ours.Bootstrap, "--create", "--topic", "orders", .. replicas, .. unflushed])).Succeeded();
        await WriteAsync("a");
        await WriteAsync("b");

        await apache.KillAsync();
        await Wait.UntilAsync(async () =>
            (await Tool.KcatAsync(ours.Bootstrap, "-L -t orders")).Lines.Any(line => line.EndsWith($"isrs: {cluster.IdOf(ours)}", StringComparison.Ordinal)));
        await ours.KillAsync();
        using (var segment = File.OpenWrite(Directory.GetFiles(ours.PartitionDirectory("orders", 0), "*.log").Single()))
        {
            segment.SetLength(segment.Length - 1);
        }

        await Task.WhenAll(ours.StartAsync(), apache.StartAsync());
        await WriteAsync("c");

        Assert.Equal(["a", "b", "c"], (await Tool.KcatAsync(cluster.Bootstrap, "-C -t orders -e -q")).Succeeded().Lines.Distinct());
        Assert.Contains(cluster.Controllers, controller => controller.Log.Contains($"Broker {cluster.IdOf(apache)} is elected for having the best log"));

        async Task WriteAsync(string value) => (await Tool.KcatAsync(cluster.Bootstrap, "-P -t orders", $"{value}\n")).Succeeded();
    }
}
