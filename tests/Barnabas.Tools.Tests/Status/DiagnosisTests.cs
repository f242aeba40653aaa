using Barnabas.Metadata.Status;

namespace Barnabas.Tools.Tests.Status;

public sealed class DiagnosisTests
{
    private static readonly Dictionary<int, BrokerState> AllUp = new() { [1] = BrokerState.Up, [2] = BrokerState.Up };

    [Theory]
    [InlineData(new[] { 1, 2, 3 }, "Start nodes 2 and 3.")]
    [InlineData(new[] { 7, 8, 9 }, "Check that a majority of controllers 7, 8 and 9 run")]
    [InlineData(new int[0], "Check that a majority of the controllers run")]
    [InlineData(null, "Check that the brokers can reach ZooKeeper.")]
    public void A_missing_controller_comes_first_with_what_is_known_about_it(int[]? voters, string fix)
    {
        Dictionary<int, BrokerState> brokers = new() { [1] = BrokerState.Up, [2] = BrokerState.Unknown, [3] = BrokerState.Down };
        var problems = new Diagnosis(new ClusterFacts(brokers, []) { LacksController = true, Voters = voters }).Problems;

        Assert.Equal(["no-quorum", "broker-down", "node-unreachable"], problems.Select(static problem => problem.Code));
        Assert.StartsWith(fix, problems[0].Fix);
    }

    [Fact]
    public void A_replica_that_is_out_of_sync_blocks_restarts_whichever_problem_names_it()
    {
        var partition = new PartitionFact(new PartitionName("orders", 0), 1, [1, 2], [1]);

        Assert.All(ProblemKind.All, kind =>
        {
            Problem reported = kind.Of("", "") with { Nodes = [2], Partitions = [partition.Id] };
            var diagnosis = new Diagnosis(new ClusterFacts(AllUp, [partition]) { Reported = [reported] });
            Assert.Contains(diagnosis.Problems, static problem => problem.BlocksRestarts);
        });
    }

    [Theory]
    [InlineData("certificate-expiring", false, false)]
    [InlineData("certificate-expiring", true, true)]
    [InlineData("code-of-a-later-release", false, true)]
    public void A_reported_problem_blocks_restarts_if_it_is_critical_or_unknown(string code, bool isCritical, bool blocks) =>
        Assert.Equal(blocks, new Problem(code, isCritical, "", "").BlocksRestarts);

    [Fact]
    public void A_problem_allows_restarts_only_if_every_node_that_reports_it_says_so()
    {
        Problem blocking = ProblemKind.CertificateUnusable.Of("", "");
        Problem harmless = Problem.Of((blocking with { AllowsRestarts = true }).ToMessage());

        Assert.False(Assert.Single(Problem.Merge([harmless, harmless])).BlocksRestarts);
        Assert.True(Assert.Single(Problem.Merge([harmless, blocking])).BlocksRestarts);
    }

    [Fact]
    public void An_offline_replica_has_the_reason_that_its_broker_reports()
    {
        var partition = new PartitionFact(new PartitionName("orders", 0), 1, [1, 2], [1]) { Offline = [2] };
        Problem full = ProblemKind.DiskFull.Of("The disk is full.", "") with { Nodes = [2], Partitions = [partition.Id] };
        var diagnosis = new Diagnosis(new ClusterFacts(AllUp, [partition]) { Reported = [full] });

        Assert.Equal("disk-full", Assert.Single(diagnosis.Problems).Code);
        Assert.Equal(["The disk is full."], Assert.Single(diagnosis.Partitions.Troubles).Reasons);
        Assert.Equal(["The replica on broker 2 is offline."], Assert.Single(new Diagnosis(new ClusterFacts(AllUp, [partition])).Problems).Details);
    }

    [Theory]
    [InlineData(new[] { 1, 3 }, 1, true)]
    [InlineData(new[] { 1, 2, 3 }, 1, false)]
    [InlineData(new[] { 3 }, -1, false)]
    public void A_drain_is_offered_only_if_the_other_brokers_can_take_the_replicas(int[] replicas, int leader, bool isOffered)
    {
        var brokers = new Dictionary<int, BrokerState>(AllUp) { [3] = BrokerState.Down };
        var partition = new PartitionFact(new PartitionName("orders", 0), leader, replicas, replicas[..^1]);
        Problem down = Assert.Single(new Diagnosis(new ClusterFacts(brokers, [partition])).Problems, static one => one.Is(ProblemKind.BrokerDown));

        Assert.Equal(isOffered, down.Fix.Contains("barnabas drain"));
    }

    [Fact]
    public void One_partition_of_each_kind_gives_the_same_kinds_of_problems_as_all_and_offline_ones_come_first()
    {
        var brokers = new Dictionary<int, BrokerState>(AllUp) { [3] = BrokerState.Down };
        PartitionFact[] partitions =
        [
            .. Enumerable.Range(0, 40).Select(static index => (index % 4) switch
            {
                0 => new PartitionFact(new PartitionName("orders", index), 1, [1, 2, 3], [1, 2]),
                1 => new PartitionFact(new PartitionName("orders", index), 1, [1, 2], [1]),
                2 => new PartitionFact(new PartitionName("orders", index), 1, [1, 3], [1]) { IsBelowMinIsr = true },
                _ => new PartitionFact(new PartitionName("orders", index), -1, [3], [3]),
            }),
        ];
        var all = new Diagnosis(new ClusterFacts(brokers, partitions));
        var few = new Diagnosis(new ClusterFacts(brokers, [.. partitions.DistinctBy(all.Partitions.KindOf)]));

        Assert.Equal(4, all.Problems.Count);
        Assert.Equal(all.Problems.Select(static problem => problem.Code), few.Problems.Select(static problem => problem.Code));
        Assert.Equal(30, all.Partitions.CountOf(PartitionState.UnderReplicated));
        Assert.All(all.Partitions.Troubles.Take(10), static trouble => Assert.Equal(PartitionState.Offline, trouble.State));
    }

    [Fact]
    public void A_reassignment_is_not_a_problem()
    {
        var partition = new PartitionFact(new PartitionName("orders", 0), 1, [1, 2], [1]) { Adding = [2] };
        Assert.Empty(new Diagnosis(new ClusterFacts(AllUp, [partition])).Problems);
    }

    [Theory]
    [InlineData(140, 860, true)]
    [InlineData(160, 840, false)]
    [InlineData(50, 1, false)]
    [InlineData(0, 0, true)]
    public void A_large_disk_that_other_programs_fill_is_not_nearly_full(long freeGiB, long logGiB, bool expected) =>
        Assert.Equal(expected, DiskProblems.NearlyFull(1, "/data", 1000L << 30, freeGiB << 30, logGiB << 30) is not null);
}
