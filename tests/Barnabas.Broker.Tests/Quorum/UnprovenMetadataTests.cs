using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Quorum;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Broker.Tests.Quorum;

/// <summary>Broker 1 has the metadata up to offset 50, and is offered a later snapshot. Each word changes the usual metadata.</summary>
public sealed class UnprovenMetadataTests
{
    private static readonly Guid Orders = new(7, 0, 0, new byte[8]);

    private static readonly BrokerConfiguration Node = BrokerConfiguration.Unchecked(new Dictionary<string, string>
    {
        ["node.id"] = "1",
        ["process.roles"] = "broker",
    });

    [Theory]
    [InlineData("", null)]
    [InlineData("registration=51 leaderEpoch=6 partitions=3 producers=2000", null)]
    [InlineData("partitions=0", null)] // The topic may have been deleted.
    [InlineData("registration=50", "broker 1")]
    [InlineData("registration=3", "broker 1")]
    [InlineData("incarnation=2", "broker 1")]
    [InlineData("leaderEpoch=4", "topic orders")]
    [InlineData("partitions=1", "topic orders")]
    [InlineData("producers=0", "producer ids")]
    public void Only_what_later_records_cannot_cause_is_a_contradiction(string offered, string? subject) =>
        Assert.Equal(subject, UnprovenMetadata.Contradiction(Image(""), Image(offered)));

    [Fact]
    public void A_commit_between_the_batches_of_a_registration_is_no_contradiction() =>
        Assert.Null(UnprovenMetadata.Contradiction(Image("end=34088"), Image("registration=24088 end=40000")));

    [Theory]
    [InlineData("", "registration=51 leaderEpoch=6 partitionEpoch=1 partitions=3 producers=2000", null)]
    [InlineData("partitions=0", "retention.ms=5", null)]
    [InlineData("acl=1 password=1 quota=1 retention.ms=5", "acl=1 password=1 quota=1 retention.ms=5", null)]
    [InlineData("retention.ms=5", "partitions=0", "topic orders is missing")]
    [InlineData("", "replica=2 partitionEpoch=1", "topic orders has other replicas")]
    [InlineData("partitionEpoch=7", "partitionEpoch=5", "the state of topic orders is older")]
    [InlineData("", "leaderEpoch=4", "the state of topic orders is older")]
    [InlineData("min.insync.replicas=2", "", "the settings of topic orders differ")]
    [InlineData("", "log.retention.ms=-1", "the settings of the brokers differ")]
    [InlineData("acl=1", "", "the ACLs differ")]
    [InlineData("", "acl=1", "the ACLs differ")]
    [InlineData("password=1", "password=2", "the users differ")]
    [InlineData("quota=1", "quota=2", "the quotas differ")]
    public void The_log_is_kept_only_if_the_snapshot_may_undo_a_decision(string own, string offered, string? difference) =>
        Assert.Equal(difference, UnprovenMetadata.Compare(Image(own), Image(offered), Node)?.Differences.Single());

    [Theory]
    [InlineData("", "", "free", "604800000 -1")]
    [InlineData("", "retention.ms=-1", "free", "-1 -1")]
    [InlineData("retention.ms=-1", "log.retention.ms=-1", "free", "-1 -1")]
    [InlineData("replica=2", "replica=2 retention.ms=1", "free", "1 -1")]
    [InlineData("", "delete.retention.ms=1", "free", "604800000 -1")]
    [InlineData("retention.ms=-1", "", "ShorterRetention", "-1 -1")]
    [InlineData("log.retention.ms=2592000000", "", "ShorterRetention", "2592000000 -1")]
    [InlineData("retention.ms=5 retention.bytes=2000", "retention.ms=9 retention.bytes=1000", "ShorterRetention", "9 2000")]
    [InlineData("cleanup.policy=compact", "", "OtherCleanup", "paused")]
    [InlineData("", "cleanup.policy=compact", "OtherCleanup", "paused")]
    [InlineData("cleanup.policy=compact", "cleanup.policy=compact delete.retention.ms=1", "OtherCleanup", "paused")]
    [InlineData("remote.storage.enable=true", "", "OtherCleanup", "paused")]
    [InlineData("", "replica=2", "Moved", "604800000 -1")]
    [InlineData("replica=2", "partitions=0", "Missing", "604800000 -1")]
    public void A_topic_is_held_if_the_snapshot_would_keep_less_of_it(string own, string offered, string reason, string retention)
    {
        HeldTopic[] held = UnprovenMetadata.Compare(Image(own), Image(offered), Node)?.HeldTopics ?? [];
        var current = new CurrentConfiguration(Node) { HeldTopics = new HeldTopics(held) };
        current.OnMetadataChange(WholeImage.AsChange(Image(offered)));

        var log = current.ForReplicas("orders", Image(offered)).Log;

        Assert.Equal(reason, held.SingleOrDefault()?.Reason.ToString() ?? "free");
        Assert.Equal(retention, log.IsCleanupPaused ? "paused" : FormattableString.Invariant($"{log.RetentionMs} {log.RetentionBytes}"));
    }

    private static MetadataImage Image(string changes)
    {
        var values = changes.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static word => word.Split('='))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);
        var delta = new MetadataDelta(MetadataImage.Empty);
        var incarnation = new Guid(Take("incarnation", 1), 0, 0, new byte[8]);
        delta.Replay(new RegisterBrokerRecord { BrokerId = 1, BrokerEpoch = Take("registration", 10), IncarnationId = incarnation });
        delta.Replay(new ProducerIdsRecord { NextProducerId = Take("producers", 1000) });
        (int partitions, int replica, int epoch) = (Take("partitions", 2), Take("replica", 1), Take("leaderEpoch", 5));
        int partitionEpoch = Take("partitionEpoch", 0);
        int end = Take("end", 51);
        if (partitions > 0)
        {
            delta.Replay(new TopicRecord { Name = "orders", TopicId = Orders });
        }

        for (int index = 0; index < partitions; index++)
        {
            delta.Replay(new PartitionRecord
            {
                TopicId = Orders,
                PartitionId = index,
                Replicas = [replica],
                Isr = [replica],
                LeaderEpoch = epoch,
                PartitionEpoch = partitionEpoch,
            });
        }

        if (Take("acl", 0) > 0)
        {
            delta.Replay(new AccessControlEntryRecord
            {
                Id = Orders,
                ResourceType = 2,
                ResourceName = "orders",
                PatternType = 3,
                Principal = "User:app",
                Host = "*",
                Operation = 3,
                PermissionType = 3,
            });
        }

        delta.Replay(new UserScramCredentialRecord { Name = "app", Mechanism = 1, StoredKey = new[] { (byte)Take("password", 0) } });
        delta.Replay(new ClientQuotaRecord { Entity = [new() { EntityType = "user" }], Key = "producer_byte_rate", Value = Take("quota", 9) });
        foreach ((string name, string value) in values)
        {
            var resource = name.StartsWith("log.", StringComparison.Ordinal) ? ConfigResource.ClusterDefault : ConfigResource.Topic("orders");
            delta.Replay(new ConfigRecord { ResourceType = (sbyte)resource.Type, ResourceName = resource.Name, Name = name, Value = value });
        }

        return delta.Apply(new MetadataProvenance(end - 1, 1, 0));

        int Take(string name, int usual) => values.Remove(name, out string? text) ? int.Parse(text, CultureInfo.InvariantCulture) : usual;
    }
}
