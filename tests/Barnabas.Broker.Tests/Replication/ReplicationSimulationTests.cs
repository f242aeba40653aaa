using Barnabas.Simulation.Replication;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Replicated partitions under crashes, cut links and lost messages. <c>./simulate.sh replication</c> runs more seeds, and one seed with all its events.</summary>
[Slow]
public sealed class ReplicationSimulationTests
{
    /// <summary>A deliberate mistake must be found within this many seeds.</summary>
    private const int SeedsToNotice = 60;

    private const Situations Takeovers = Situations.IdleLeaders | Situations.ReplacedProcesses | Situations.Compaction;

    /// <summary>Seed 1 notices the other mistakes.</summary>
    private static readonly Dictionary<Mistake, int> KnownSeeds = new()
    {
        [Mistake.BorrowBrokerEpoch] = 2,
        [Mistake.CommitBeforeFlush] = 3,
        [Mistake.ElectAnyReplica] = 12,
        [Mistake.ExpireWithoutReplicas] = 39,
        [Mistake.ForgetSickness] = 25,
        [Mistake.ForgetToTruncate] = 6,
        [Mistake.JoinBelowHighWatermark] = 2,
        [Mistake.MoveEpochStart] = 4,
        [Mistake.ReopenTransactions] = 4,
        [Mistake.TrustStaleEpoch] = 7,
    };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cluster_loses_nothing_and_recovers(bool hasMoves) =>
        Assert.Empty(Enumerable.Range(1, Tier.Choose(5, 35, 300)).AsParallel().Select(seed => SimulatedCluster.Run(seed, hasMoves: hasMoves)).Where(static outcome => outcome.Failure is not null));

    [Fact]
    public void Seed_7_a_broker_that_registers_again_leaves_the_isr() => Assert.Null(SimulatedCluster.Run(7, situations: Situations.None).Failure);

    [Fact]
    public void Seed_44_a_follower_starts_over_in_the_middle_of_a_batch() => Assert.Null(SimulatedCluster.Run(44, situations: Situations.None).Failure);

    [Fact]
    public void Seed_507_a_restarted_broker_leads_nothing_before_it_has_registered() => Assert.Null(SimulatedCluster.Run(507, situations: Situations.None).Failure);

    [Fact]
    public void Seed_940_a_leader_that_proposes_two_isrs_keeps_their_answers_apart() => Assert.Null(SimulatedCluster.Run(940, situations: Situations.None).Failure);

    [Fact]
    public void Seed_739_a_cancelled_move_keeps_the_second_copy() => Assert.Null(SimulatedCluster.Run(739, hasMoves: true, situations: Situations.None).Failure);

    [Fact]
    public void Seed_1063_a_follower_forgets_a_transaction_that_was_never_committed() =>
        Assert.Null(SimulatedCluster.Run(1063, hasMoves: true, situations: Takeovers | Situations.Transactions | Situations.TornWrites).Failure);

    [Fact]
    public void Seed_275140201_a_broker_that_stops_without_a_response_to_its_registration_stays_eligible() =>
        Assert.Null(SimulatedCluster.Run(275140201, situations: Situations.Compaction).Failure);

    [Fact]
    public void Seed_21455247_a_gap_at_the_start_of_the_log_does_not_hide_a_divergence() =>
        Assert.Null(SimulatedCluster.Run(21455247, hasMoves: true, situations: Takeovers | Situations.Transactions).Failure);

    [Fact]
    public void Seed_819515572_a_flush_that_succeeds_late_wakes_the_followers() =>
        Assert.Null(SimulatedCluster.Run(
            819515572, situations: Takeovers | Situations.FullDisks | Situations.FetchMinimums | Situations.ExpiringTombstones).Failure);

    [Fact]
    public void Seed_21455864_a_new_epoch_does_not_commit_a_record_whose_flush_failed() =>
        Assert.Null(SimulatedCluster.Run(21455864, hasMoves: true, situations: Takeovers | Situations.FullDisks).Failure);

    [Fact]
    public void Seed_6_a_truncation_that_fails_on_a_full_disk_leaves_no_hole() =>
        Assert.Null(SimulatedCluster.Run(6, hasMoves: true, situations: Takeovers | Situations.FullDisks).Failure);

    [Fact]
    public void Seed_771046699_a_new_controller_elects_once_it_knows_that_no_broker_reports_logs() =>
        Assert.Null(SimulatedCluster.Run(771046699, hasMoves: true).Failure);

    [Fact]
    public void Seed_20003_a_follower_that_waits_for_more_bytes_is_not_sick() => Assert.Null(SimulatedCluster.Run(20003).Failure);

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void A_mistake_is_noticed(string name)
    {
        Tier.RequireAll();
        var mistake = Enum.Parse<Mistake>(name);

        // Few seeds draw all that these mistakes need.
        Situations? situations = mistake switch
        {
            Mistake.ReopenTransactions => Situations.IdleLeaders | Situations.Transactions,
            Mistake.ExpireWithoutReplicas => Situations.Compaction | Situations.ExpiringTombstones | Situations.Transactions,
            Mistake.ForgetSickness => Situations.SickBrokers,
            Mistake.ElectAnyReplica => Situations.ReplacedProcesses,
            Mistake.CountFetchedAsStored => Situations.SlowFlushes,
            _ => null,
        };
        string? FailureOf(int seed) => InvariantWatch.Tolerate(
            () => SimulatedCluster.Run(seed, mistake, hasMoves: mistake == Mistake.TrustNewReplicas, situations: situations).Failure);

        // These rarely cost a record within one run, so they must be noticed by the check that sees the damage itself.
        string finding = mistake switch
        {
            Mistake.MoveEpochStart => "the epoch cache of",
            Mistake.BorrowBrokerEpoch => "is in the ISR, but lacks the committed record",
            Mistake.ReopenTransactions => "the last stable offset of",
            Mistake.MissWakeUp => "has records from",
            Mistake.KeepStaleFollower => "has been silent for",
            Mistake.ExpireWithoutReplicas => "but not its tombstone or marker",
            Mistake.ForgetSickness => "still changes",
            Mistake.CommitBeforeFlush => "before its own flush",
            Mistake.CountFetchedAsStored => "has not flushed the committed record",
            _ => "FAILED",
        };
        SeedSearch.Find(
            KnownSeeds.GetValueOrDefault(mistake, 1),
            SeedsToNotice,
            seed => FailureOf(seed)?.Contains(finding, StringComparison.Ordinal) == true);
    }

    public static TheoryData<string> Mistakes() => [.. Enum.GetNames<Mistake>().Where(static name => name != nameof(Mistake.None))];
}
