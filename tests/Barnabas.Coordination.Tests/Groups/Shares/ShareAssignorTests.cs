using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Tests.Support;

namespace Barnabas.Coordination.Tests.Groups.Shares;

public sealed class ShareAssignorTests
{
    private Dictionary<string, Assignment> _targets = [];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Partitions_are_shared_evenly_while_members_and_partitions_change(bool isHomogeneous)
    {
        Random random = new(1);
        for (int step = 0; step < 500; step++)
        {
            CatalogTopic[] topics = [Topic("x", random.Next(1, 8)), Topic("y", random.Next(1, 4))];
            ShareMember[] members =
            [
                new("first") { Topics = ["x", "y"] },
                new("second") { Topics = isHomogeneous ? ["x", "y"] : ["x"] },
                .. Enumerable.Range(0, random.Next(25)).Where(_ => random.Next(4) > 0)
                    .Select(i => new ShareMember($"m{i}") { Topics = isHomogeneous || i % 2 == 0 ? ["x", "y"] : ["y"] }),
            ];

            Assign(members, topics);

            foreach (CatalogTopic[] pool in isHomogeneous ? [topics] : topics.Chunk(1))
            {
                Assignment[] targets = [.. members.Where(member => member.Topics.Contains(pool[0].Name)).Select(member => _targets[member.Id])];
                int sharing = (int)Math.Ceiling((double)targets.Length / pool.Sum(static topic => topic.PartitionCount));
                Assert.All(pool, topic => Assert.All(
                    Enumerable.Range(0, topic.PartitionCount), partition =>
                        Assert.Equal(sharing, _targets.Values.Count(target => target.Contains(topic.Id, partition)))));
                int[] loads = [.. targets.Select(target => pool.Sum(topic => target.Of(topic.Id).Length))];
                Assert.InRange(loads.Max() - loads.Min(), 0, 1);
            }

            Assert.Equal(0, Assign(members, topics));
        }
    }

    [Theory]
    [InlineData(3, 12, 3)]
    [InlineData(99, 1, 1)]
    [InlineData(5, 3, 1)]
    public void A_new_member_gets_its_share_and_nothing_else_moves(int members, int partitions, int moves)
    {
        Assign(Members(members), [Topic("x", partitions)]);

        Assert.Equal(moves, Assign(Members(members + 1), [Topic("x", partitions)]));

        static ShareMember[] Members(int count) => [.. Enumerable.Range(0, count).Select(static i => new ShareMember($"m{1000 - i}") { Topics = ["x"] })];
    }

    private static CatalogTopic Topic(string name, int partitions) => new(name, FakeTopicCatalog.IdOf(name), partitions);

    /// <returns>How many partitions members have gained.</returns>
    private int Assign(ShareMember[] members, CatalogTopic[] topics)
    {
        var before = _targets;
        _targets = ShareAssignor.Assign(
            members, topics, Assignment.Of(topics.Select(static topic => (topic.Id, Enumerable.Range(0, topic.PartitionCount)))), Previous);
        return _targets.Sum(target => target.Value.Topics.Sum(topic => topic.Partitions.Except(Previous(target.Key).Of(topic.TopicId)).Count()));

        Assignment Previous(string id) => before.GetValueOrDefault(id, Assignment.Empty);
    }
}
