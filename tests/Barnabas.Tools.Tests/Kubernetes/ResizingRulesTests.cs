using Barnabas.Cli.Kubernetes;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Metadata.Balancing;
using Barnabas.Tools.Declaring;

namespace Barnabas.Tools.Tests.Kubernetes;

public sealed class ResizingRulesTests
{
    [Theory]
    [InlineData(5, 3)]
    [InlineData(5, 1)]
    [InlineData(3, 1)]
    public void Removing_voters_keeps_a_majority_whichever_are_down(int size, int to)
    {
        var quorums =
            from running in Enumerable.Range(0, 1 << size)
            let voters = Enumerable.Range(0, size).Select(id => Node(id, isUp: (running & (1 << id)) != 0))
            where HasMajority(voters)
            from leader in voters.Where(IsUp)
            select new QuorumDescription(leader.Id, 1, 0, [.. voters], [], []);
        Assert.All(quorums, quorum =>
        {
            int expected = HasMajority(quorum.Voters.Take(to)) ? to : size;
            while (VoterSteps.ToRemove(quorum, to) is { } voter)
            {
                quorum = quorum with { Voters = quorum.Voters.Remove(voter) };
                Assert.True(HasMajority(quorum.Voters));
            }

            Assert.Equal(Enumerable.Range(0, expected), quorum.Voters.Select(static voter => voter.Id));
        });
    }

    [Theory]
    [InlineData(1, false, null, true)]
    [InlineData(3, false, null, false)]
    [InlineData(1, true, null, false)]
    [InlineData(1, false, true, false)]
    public void Voter_has_departed_if_it_is_removed_behind_and_silent(int controllers, bool isCurrent, bool? hasData, bool departed)
    {
        var quorum = new QuorumDescription(0, 1, 0, [Node(0), Node(1, isCurrent), Node(2)], [], []);
        Assert.Equal(departed, VoterSteps.Departed(quorum, controllers, [new PodStatus(1) { HasData = hasData }]) is { Id: 1 });
    }

    [Fact]
    public void Only_a_running_controller_without_a_vote_is_added_again()
    {
        var quorum = new QuorumDescription(0, 1, 0, [Node(0), Node(1), Node(2)], [Node(1), Node(100), Node(3, isUp: false), Node(4)], []);
        Assert.Equal(4, VoterSteps.ToAdd(quorum, 5)?.Id);
        Assert.Null(VoterSteps.ToAdd(quorum, 3));
    }

    [Theory]
    [InlineData("orders", 1, 1, 3)]
    [InlineData("orders", 2, 2, 3)]
    [InlineData("orders", 1, 2, 0)]
    [InlineData("orders", 1, 3, 0)]
    [InlineData("orders", 4, 1, 0)]
    [InlineData("__consumer_offsets", 1, 3, 3)]
    [InlineData("_schemas", 1, 3, 3)]
    [InlineData("__remote_log_metadata", 1, 3, 3)]
    [InlineData("pair", 1, 1, 2)]
    [InlineData("pair", 1, 3, 2)]
    [InlineData("pair", 3, 3, 0)]
    public void Replicas_are_added_unless_somebody_chose_fewer(string topic, int present, int before, int raised)
    {
        var rules = new ReplicaRules(PodNodeTests.Three with { Topics = [new DeclaredTopic("pair", Replicas: 2)] });
        int[] replicas = [.. Enumerable.Range(0, present)];
        PartitionSnapshot[] partitions = [new(new TopicSnapshot(topic), 0, replicas, replicas, 0)];
        var cluster = new ClusterSnapshot(new Dictionary<int, BrokerSnapshot>(), partitions.ToDictionary(static p => p.Name));
        Assert.Equal(raised, rules.Raises(cluster, before).GetValueOrDefault(topic));
    }

    private static QuorumReplica Node(int id, bool isUp = true) => new(id, Guid.Empty, 0, null, isUp ? 60_000 : 0);

    private static bool IsUp(QuorumReplica node) => node.LastCaughtUpTimestamp > 0;

    private static bool HasMajority(IEnumerable<QuorumReplica> voters) => voters.Count(IsUp) * 2 > voters.Count();
}
