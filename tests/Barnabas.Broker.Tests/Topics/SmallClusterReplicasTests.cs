using System.Collections.Immutable;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Topics;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Topics;

public sealed class SmallClusterReplicasTests
{
    [Theory]
    [InlineData(1, "1", 1)]
    [InlineData(2, "2", 2)]
    [InlineData(2, "3", 3)]
    [InlineData(3, "1", 3)]
    public void Share_state_follows_the_offsets_topic_only_if_brokers_are_missing(int brokers, string offsets, int expected)
    {
        var node = BrokerConfiguration.Unchecked(new Dictionary<string, string> { ["offsets.topic.replication.factor"] = offsets });

        var topic = InternalTopicSettings.Find("__share_group_state", SmallClusterReplicas.FollowOffsetsTopic(node, brokers));

        Assert.Equal(expected, topic!.ReplicationFactor);
    }

    [Theory]
    [InlineData("1 2", 2, 0, "2 2 1")]
    [InlineData("1 2", 1, 29, "3 3 2")]
    [InlineData("1 2", 3, 30, "3 3 2")]
    [InlineData("9", 1, 30, "1 1 1")]
    [InlineData("9", 2, 29, "3 3 2")]
    [InlineData("9", 2, 30, "2 2 1")]
    [InlineData("1 2 3", 2, 30, "3 3 2")]
    [InlineData("9", 2, 30, "3 3 2", "default.replication.factor=3")]
    [InlineData("9", 2, 30, "3 3 2", "offsets.topic.replication.factor=3")]
    [InlineData("9", 2, 30, "1 2 1", "offsets.topic.replication.factor=1")]
    [InlineData("9", 2, 30, "2 2 2", "transaction.state.log.replication.factor=2")]
    public void Replicas_are_lowered_only_if_no_further_broker_is_expected(
        string voters, int brokers, int seconds, string expected, params string[] settings)
    {
        var properties = settings.Select(static line => line.Split('=')).ToDictionary(static pair => pair[0], static pair => pair[1]);
        properties["node.id"] = "1";
        properties["process.roles"] = voters.StartsWith('1') ? "broker,controller" : "broker";
        properties["controller.quorum.voters"] = string.Join(',', voters.Split(' ').Select(static id => $"{id}@node{id}:9093"));
        var cluster = ClusterImage.Empty with { Brokers = Enumerable.Range(1, brokers).ToImmutableSortedDictionary(static id => id, Fenced) };

        var node = SmallClusterReplicas.Apply(BrokerConfiguration.Unchecked(properties), cluster, TimeSpan.FromSeconds(seconds));

        Assert.Equal(
            expected,
            $"{node.OffsetsTopicReplicationFactor} {node.TransactionStateLogReplicationFactor} {node.TransactionStateLogMinInSync}");
    }

    [Fact]
    public void Wait_begins_again_with_each_broker_that_registers()
    {
        var time = new FakeTimeProvider();
        var arrivals = new BrokerArrivals(time);
        time.Advance(TimeSpan.FromMinutes(1));

        foreach (MetadataChange change in new[] { WithOneReplica(brokers: 1), WithOneReplica(brokers: 2) })
        {
            Assert.Equal(TimeSpan.Zero, arrivals.QuietTimeOf(change.Image.Cluster));
            arrivals.OnMetadataChange(change);
            time.Advance(TimeSpan.FromSeconds(20));
            arrivals.OnMetadataChange(change);
            Assert.Equal(TimeSpan.FromSeconds(20), arrivals.QuietTimeOf(change.Image.Cluster));
        }
    }

    [Theory]
    [InlineData(1, 3, 0)]
    [InlineData(3, 1, 0)]
    [InlineData(3, 3, 1)]
    public void Topic_that_was_created_for_fewer_brokers_is_reported_once(int brokers, int wanted, int warnings)
    {
        var lines = new LogLines();
        Dictionary<string, string> properties = new() { ["node.id"] = "1", ["offsets.topic.replication.factor"] = $"{wanted}" };
        var outgrown = new OutgrownTopics(new CurrentConfiguration(BrokerConfiguration.Unchecked(properties)), lines);

        outgrown.OnMetadataChange(WithOneReplica(brokers));
        outgrown.OnMetadataChange(WithOneReplica(brokers));

        Assert.Equal(warnings, lines.Texts.Count);
    }

    private static MetadataChange WithOneReplica(int brokers)
    {
        var partition = new PartitionRegistration
        {
            Replicas = [1],
            Directories = [Guid.Empty],
            Isr = [1],
            Leader = 1,
            LeaderEpoch = 0,
            PartitionEpoch = 0,
        };
        var topic = new TopicImage("__consumer_offsets", Guid.Empty, [partition]);
        var registered = Enumerable.Range(1, brokers).ToImmutableSortedDictionary(static id => id, Fenced);
        MetadataImage image = MetadataImage.Empty with
        {
            Cluster = ClusterImage.Empty with { Brokers = registered },
            Topics = TopicsImage.Empty with { ByName = TopicsImage.Empty.ByName.Add(topic.Name, topic) },
        };
        return new MetadataChange(new MetadataDelta(image), image);
    }

    private static BrokerRegistration Fenced(int id) =>
        new(id, 1, Guid.Empty, [], ImmutableSortedDictionary<string, VersionRange>.Empty, null, Fenced: true, false, false, [], null);
}
