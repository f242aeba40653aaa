using Barnabas.Simulation.Nodes;
using Barnabas.Simulation.Nodes.Balancing;
using Barnabas.Simulation.Nodes.Blackouts;
using Barnabas.Simulation.Nodes.Large;
using Barnabas.Simulation.Nodes.Sickness;
using Barnabas.Simulation.Nodes.Stops;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Broker.Tests.Simulation;

/// <summary>Clusters of whole nodes under kills, power cuts and cut links: docs/design/simulated-nodes.md.</summary>
public sealed class SimulatedNodesTests
{
    /// <summary>Nodes on disks that forget what they had synced must be noticed within this many seeds.</summary>
    private const int SeedsToNotice = 10;

    /// <summary>A race with a cancelled move must be noticed within this many seeds. About one in twenty hits it.</summary>
    private const int SeedsToHitRace = 100;

    /// <summary>Freezes a broker that is not the active controller, so a marker is sent to it before it is deposed.</summary>
    private const int SeedOfFrozenLeader = 6;

    /// <summary>These replace other behaviour or rule it out, so they get a run of their own.</summary>
    private const Features Alternatives =
        Features.OldTransactions | Features.MixedGroups | Features.UnflushedRecords | Features.LostFolders | Features.SeparateMetadataDisk;

    [Fact]
    public void Nodes_keep_their_promises_with_all_other_features()
    {
        Tier.RequireAll();
        AssertPasses(seed: 1, Features.All & ~Alternatives & ~Features.KillsWithoutFlush);
    }

    [Fact]
    public void Nodes_keep_their_promises_with_the_alternative_features()
    {
        Tier.RequireAll();
        AssertPasses(seed: 2, Alternatives | Features.Transactions | Features.ConsumerGroups | Features.ClassicGroups | Features.RecreatedTopics | Features.Crashes);
    }

    [Fact]
    [Slow]
    public void Nodes_keep_their_promises_when_all_are_killed_without_flushing() =>
        AssertPasses(seed: 3, Features.KillsWithoutFlush | Features.Crashes | Features.BrokerMoves | Features.IdempotentWrites | Features.ShortTimeouts);

    [Fact]
    public void Each_feature_is_drawn_by_some_seeds_and_not_by_others()
    {
        Features[] drawn = [.. Enumerable.Range(1, 100).Select(static seed => default(FeatureDraw).Of(seed))];

        Assert.Equal((Features.All, Features.None), (drawn.Aggregate(static (one, other) => one | other), drawn.Aggregate(static (one, other) => one & other)));
    }

    [Theory]
    [InlineData(nameof(MetadataHome.KRaft))]
    [InlineData(nameof(MetadataHome.ZooKeeper))]
    [InlineData(nameof(MetadataHome.Migration))]
    public void Nodes_keep_their_promises(string home)
    {
        Tier.RequireAll();

        // RepeatabilityTests runs seed 1.
        Assert.All(
            Enumerable.Range(2, Storm.IsOn ? 20 : 1),
            seed => AssertPassed(SimulatedCluster.Run(seed, home: Enum.Parse<MetadataHome>(home))));
    }

    [Fact]
    public void Nodes_keep_their_promises_under_the_file_rules_of_windows()
    {
        Tier.RequireAll();
        foreach (int seed in Enumerable.Range(1, Storm.IsOn ? 12 : 1))
        {
            MetadataHome home = seed % 2 == 0 ? MetadataHome.ZooKeeper : MetadataHome.KRaft;
            AssertPassed(SimulatedCluster.Run(seed, home: home, onWindows: true));
        }
    }

    [Fact]
    [Slow]
    public void Blackouts_lose_no_record_that_a_disk_has_kept() =>
        Assert.All(Enumerable.Range(18, Storm.IsOn ? 60 : 6), static seed => AssertPassed(BlackoutRun.Run(seed)));

    [Fact]
    [Slow]
    public void A_sick_node_loses_only_its_tail_and_transactions_go_on() => Assert.All(
        Enumerable.Range(SeedOfFrozenLeader, Storm.IsOn ? 25 : 1),
        static seed => AssertPassed(SickRun.Run(seed)));

    [Fact]
    public void Seed_22_cuts_off_the_active_controller_whose_broker_then_doubts_its_leaderships()
    {
        Tier.RequireAll();
        AssertPassed(SickRun.Run(22));
    }

    [Fact]
    public void A_deposed_leader_that_acknowledges_records_is_noticed()
    {
        Tier.RequireAll();
        Outcome outcome = SickRun.Run(SeedOfFrozenLeader, SickMistake.IgnoresLease);

        Assert.Contains("are lost without excuse", outcome.Failure, StringComparison.Ordinal);
    }

    [Fact]
    [Slow]
    public void Clean_stops_and_planned_moves_neither_lose_nor_double_a_record() =>
        Assert.All(Enumerable.Range(5, Storm.IsOn ? 60 : 4), static seed => AssertPassed(StopRun.Run(seed)));

    [Fact]
    [Slow]
    public void A_large_cluster_keeps_its_controller_through_the_loss_of_a_rack_and_of_all_power() =>
        Assert.All(Enumerable.Range(1, Storm.IsOn ? 10 : 1), static seed => AssertPassed(LargeRun.Run(seed)));

    [Fact]
    public void Balancers_keep_their_promises()
    {
        Tier.RequireAll();

        // Seed 24 loses a disk in ZooKeeper mode.
        Assert.All(Enumerable.Range(24, Storm.IsOn ? 20 : 1), static seed => AssertPassed(BalancerRun.Run(seed)));
    }

    [Fact]
    public void Seed_77100039_stops_a_node_that_cannot_sync_a_snapshot()
    {
        Tier.RequireAll();
        AssertPassed(SimulatedCluster.Run(77100039));
    }

    [Fact]
    public void A_lost_topic_is_noticed()
    {
        Tier.RequireAll();
        SeedSearch.Find(knownSeed: 1, SeedsToNotice, static seed => SimulatedCluster.Run(seed, NodeMistake.ForgetfulDisks).Failure is not null);
    }

    [Fact]
    public void A_loss_is_noticed_in_zookeeper_mode_too()
    {
        Tier.RequireAll();
        SeedSearch.Find(
            knownSeed: 1,
            SeedsToNotice,
            static seed => SimulatedCluster.Run(seed, NodeMistake.ForgetfulDisks, home: MetadataHome.ZooKeeper).Failure is not null);
    }

    [Fact]
    public void A_cancelled_move_that_stops_a_broker_is_noticed()
    {
        Tier.RequireAll();
        SeedSearch.Find(
            knownSeed: 26,
            SeedsToHitRace,
            static seed => SimulatedCluster.Run(seed, NodeMistake.AssumesReplicaStays).Failure?.Contains("has no replica of this partition", StringComparison.Ordinal) == true);
    }

    [Fact]
    public void A_stale_answer_of_the_schema_registry_is_noticed()
    {
        Tier.RequireAll();
        SeedSearch.Find(
            knownSeed: 1,
            SeedsToNotice,
            static seed => SimulatedCluster.Run(seed, NodeMistake.HastyRegistryLeader).Failure?.Contains("is stale", StringComparison.Ordinal) == true);
    }

    private static void AssertPasses(int seed, Features features)
    {
        Outcome outcome = SimulatedCluster.Run(seed, draw: new(With: features, Without: ~features));

        Assert.Equal(features, outcome.Features);
        AssertPassed(outcome);
    }

    private static void AssertPassed(Outcome outcome) => Assert.True(outcome.Failure is null, $"{outcome}");
}
