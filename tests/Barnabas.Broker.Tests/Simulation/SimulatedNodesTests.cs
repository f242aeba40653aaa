using Barnabas.Simulation.Nodes;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Broker.Tests.Simulation;

/// <summary>Clusters of whole nodes under kills, power cuts and cut links: docs/design/simulated-nodes.md.</summary>
public sealed class SimulatedNodesTests
{
    /// <summary>Nodes on disks that forget what they had synced must be noticed within this many seeds.</summary>
    private const int SeedsToNotice = 10;

    /// <summary>A race with a cancelled move must be noticed within this many seeds. About one in three hits it.</summary>
    private const int SeedsToHitRace = 20;

    [Theory]
    [InlineData(nameof(MetadataHome.KRaft))]
    [InlineData(nameof(MetadataHome.ZooKeeper))]
    [InlineData(nameof(MetadataHome.Migration))]
    public void Nodes_keep_their_promises(string home) =>
        Assert.All(Enumerable.Range(1, Tier.Choose(1, 3, 20)), seed => Assert.Null(SimulatedCluster.Run(seed, home: Enum.Parse<MetadataHome>(home)).Failure));

    [Fact]
    public void Nodes_keep_their_promises_under_the_file_rules_of_windows() => Assert.All(
        Enumerable.Range(1, Tier.Choose(1, 2, 12)),
        static seed => Assert.Null(SimulatedCluster.Run(seed, home: seed % 2 == 0 ? MetadataHome.ZooKeeper : MetadataHome.KRaft, onWindows: true).Failure));

    [Fact]
    public void A_lost_topic_is_noticed() =>
        Assert.Contains(Enumerable.Range(1, SeedsToNotice), static seed => SimulatedCluster.Run(seed, NodeMistake.ForgetfulDisks).Failure is not null);

    [Fact]
    public void A_loss_is_noticed_in_zookeeper_mode_too() =>
        Assert.Contains(Enumerable.Range(1, SeedsToNotice), static seed => SimulatedCluster.Run(seed, NodeMistake.ForgetfulDisks, home: MetadataHome.ZooKeeper).Failure is not null);

    [Fact]
    public void A_cancelled_move_that_stops_a_broker_is_noticed() => Assert.Contains(
        Enumerable.Range(1, SeedsToHitRace),
        static seed => SimulatedCluster.Run(seed, NodeMistake.AssumesReplicaStays).Failure?.Contains("has no replica of this partition", StringComparison.Ordinal) == true);
}
