using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>What the controller assumes where nobody has set the replication factor or <c>min.insync.replicas</c>.</summary>
public sealed class DefaultReplicasTests
{
    [Theory]
    [InlineData(1, 0, 1)]
    [InlineData(2, 0, 2)]
    [InlineData(3, 0, 3)]
    [InlineData(5, 0, 3)]
    [InlineData(3, 2, 3)]
    public void New_topic_has_up_to_three_replicas_counting_brokers_that_are_down(int brokers, int down, int replicas)
    {
        var cluster = new TestController(brokers);
        for (int id = 1; id <= down; id++)
        {
            cluster.Fence(id);
        }

        Assert.Equal(replicas, cluster.Create("orders", replicas: -1).ReplicationFactor);
    }

    [Theory]
    [InlineData(new[] { 1, 2, 3 }, new[] { 1, 2, 3 }, true)]
    [InlineData(new[] { 1, 2, 3 }, new[] { 2, 3 }, false)]
    [InlineData(new[] { 1, 2 }, new[] { 1, 2, 3 }, false)]
    public void Last_follower_stays_eligible_only_if_no_leader_commits_alone(int[] replicas, int[] withDefault, bool isEligible)
    {
        TestController cluster = StartThree(withDefault);
        Guid topic = cluster.Assign("orders", replicas);

        cluster.Fence(3);
        cluster.Fence(2);
        cluster.Fence(1);
        cluster.Heartbeat(2);

        Assert.Equal(isEligible ? 2 : PartitionRegistration.NoLeader, cluster.Image.Topics.Partition(topic, 0)!.Leader);
    }

    [Fact]
    public void Stored_minimum_of_an_existing_cluster_stays_in_force()
    {
        TestController cluster = StartThree(1, 2, 3);
        cluster.RequireInSync(ConfigResource.ClusterDefault, 1);
        Guid topic = cluster.Assign("orders", [1, 2, 3]);

        cluster.Fence(3);
        cluster.Fence(2);

        Assert.Empty(cluster.Image.Topics.Partition(topic, 0)!.EligibleLeaderReplicas);
    }

    [Theory]
    [InlineData(3, ErrorCode.None)]
    [InlineData(2, ErrorCode.PolicyViolation)]
    public void Rules_see_the_default_minimum(short replicas, ErrorCode expected)
    {
        TestController cluster = StartThree(1, 2, 3);
        cluster.Configure(ConfigResource.ClusterDefault, "barnabas.topic.rule.safe", "min.insync.replicas=2..");

        Assert.Equal(expected, cluster.Create("orders", replicas: replicas).ErrorCode);
    }

    private static TestController StartThree(params int[] withDefault)
    {
        var cluster = new TestController(brokers: 0);
        cluster.WithDefaultMinInSync.UnionWith(withDefault);
        for (int id = 1; id <= 3; id++)
        {
            cluster.Start(id);
        }

        return cluster;
    }
}
