using Barnabas.Raft.Consensus;
using Barnabas.Simulation;

namespace Barnabas.Raft.Tests.Consensus;

/// <summary>Quorums under crashes, cut links and lost messages. <c>./simulate.sh</c> runs more seeds, and one seed with all its events.</summary>
public sealed class SimulationTests
{
    /// <summary>A deliberate mistake must be found within this many seeds.</summary>
    private const int SeedsToNotice = 20;

    /// <summary>Only about one seed in fifteen has a second history, or delivers an old epoch's request while a node has no leader.</summary>
    private const int SeedsToNoticeRareMistake = 100;

    /// <summary>Seed 1 notices the other mistakes.</summary>
    private static readonly Dictionary<string, int> KnownSeeds = new()
    {
        [nameof(Sabotage.AddVoterAtOnce)] = 2,
        [nameof(Sabotage.ChangeVotersTwice)] = 2,
        [nameof(Sabotage.CountVotersWhenCommitted)] = 2,
        [nameof(Sabotage.ForgetToTruncate)] = 2,
        [nameof(Sabotage.IgnoreLogOfCandidate)] = 2,
        [nameof(Sabotage.RecoverInTheNextEpoch)] = 5,
        [nameof(Sabotage.SkipEpochCheck)] = 41,
        [nameof(Sabotage.TrustAnyHistory)] = 7,
    };

    [Fact]
    public void A_quorum_loses_nothing_and_recovers() =>
        Assert.Empty(Enumerable.Range(1, Tier.Choose(10, 150, 300)).AsParallel().Select(seed => Cluster.Run(seed)).Where(outcome => outcome.Failure is not null));

    /// <summary>Node 1 truncates its own removal, and a power loss brings it back. The two voters that are then left both need their disks.</summary>
    [Fact]
    public void A_disk_is_not_replaced_while_a_truncated_voter_change_that_needs_it_can_return() => Assert.Null(Cluster.Run(48174076).Failure);

    /// <summary>Node 3 has replaced node 2 as the leader and removed it. Node 2 does not know that yet, and appends a change that is never committed.</summary>
    [Fact]
    public void A_deposed_leader_changes_the_voters_without_harm() => Assert.Null(Cluster.Run(275169838).Failure);

    /// <summary>The followers miss the leader after their fetch timeout, and an election may take twice the time that is configured for it.</summary>
    [Fact]
    public void A_dead_leader_is_replaced_within_Kafkas_time_limits()
    {
        var times = new QuorumTimes();
        long limit = times.FetchTimeout + (2 * times.ElectionTimeout);
        Assert.All(Enumerable.Range(1, Tier.Choose(10, 50, 50)), seed => Assert.InRange(Cluster.ReplaceLeader(seed, 2 * limit), 0, limit));
    }

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void A_mistake_is_noticed(string mistake) => SeedSearch.Find(
        KnownSeeds.GetValueOrDefault(mistake, 1),
        mistake is nameof(Sabotage.TrustAnyHistory) or nameof(Sabotage.SkipEpochCheck) ? SeedsToNoticeRareMistake : SeedsToNotice,
        seed => InvariantWatch.Tolerate(() => Cluster.Run(seed, Enum.Parse<Sabotage>(mistake))).Failure is not null);

    [Fact]
    [Slow]
    public void The_seeds_lead_to_everything_that_a_node_can_do()
    {
        var log = new StringWriter();
        for (int seed = 1; seed <= 10; seed++)
        {
            Cluster.Run(seed, log: log);
        }

        Assert.All(
            typeof(QuorumEffect).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(QuorumEffect))),
            effect => Assert.Contains($": {effect.Name} {{", log.ToString(), StringComparison.Ordinal));
    }

    public static TheoryData<string> Mistakes() => [.. Enum.GetNames<Sabotage>().Where(name => name != nameof(Sabotage.None))];
}
