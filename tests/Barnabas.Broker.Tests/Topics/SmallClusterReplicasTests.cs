using System.Collections.Immutable;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Topics;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Tests.Topics;

public sealed class SmallClusterReplicasTests
{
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

    private static BrokerRegistration Fenced(int id) =>
        new(id, 1, Guid.Empty, [], ImmutableSortedDictionary<string, VersionRange>.Empty, null, Fenced: true, false, false, [], null);
}
