namespace Barnabas.Interop.Tests.Clusters;

/// <summary>The procedure of <c>docs/operate/migrating.md</c>, under load: no acknowledged record is lost or duplicated, and groups continue from their offsets.</summary>
public sealed class RollingReplacementTests
{
    [Fact]
    public async Task Cluster_of_Apache_Kafka_moves_to_Barnabas_and_back()
    {
        ApacheKafka.Require();
        await using LoadedCluster cluster = await LoadedCluster.StartAsync([BrokerKind.Apache, BrokerKind.Apache, BrokerKind.Apache]);

        await ReplaceEachAsync(cluster, BrokerKind.Barnabas);
        await ReplaceEachAsync(cluster, BrokerKind.Apache);

        await cluster.FinishAsync();
    }

    private static async Task ReplaceEachAsync(LoadedCluster cluster, BrokerKind kind)
    {
        foreach (BrokerProcess node in cluster.Nodes)
        {
            await node.StopAsync();
            node.Kind = kind;
            await cluster.ReturnAsync(node);
            await cluster.BalanceAsync();
            await cluster.GoOnAsync();
        }
    }
}
