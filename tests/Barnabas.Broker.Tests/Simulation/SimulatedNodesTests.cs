using System.Diagnostics;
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

    /// <summary>Two processes hash strings differently, which a run must not depend on.</summary>
    [Theory]
    [InlineData("kraft", 3)]
    [InlineData("zookeeper", 2)]
    [InlineData("migration", 2)]
    public async Task Nodes_keep_their_promises_and_do_the_same_in_every_process(string home, int seeds)
    {
        var start = new ProcessStartInfo("dotnet", ["exec", Path.Combine(AppContext.BaseDirectory, "Barnabas.Simulation.Nodes.dll"), home, "--seeds", $"{seeds}"])
        {
            RedirectStandardOutput = true,
        };
        using var process = System.Diagnostics.Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Outcome[] outcomes = [.. Enumerable.Range(1, seeds).Select(seed => SimulatedCluster.Run(seed, home: Enum.Parse<MetadataHome>(home, ignoreCase: true)))];
        Assert.All(outcomes, static outcome => Assert.Null(outcome.Failure));
        Assert.Equal(outcomes.Select(static outcome => outcome.ToString()), (await output).Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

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
