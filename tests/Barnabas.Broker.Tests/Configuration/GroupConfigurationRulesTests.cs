using Barnabas.Broker.Configuration;
using Barnabas.Broker.Groups.Shares;
using Barnabas.Broker.Groups.Streams;
using Barnabas.Broker.Tests.Sharing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Configuration;

/// <summary>Settings of share and Streams groups that Apache Kafka refuses, and with which earlier releases started.</summary>
public sealed class GroupConfigurationRulesTests
{
    [Theory]
    [InlineData("group.share.record.lock.duration.ms=5000", "must be greater than or equal to group.share.min.record.lock.duration.ms")]
    [InlineData("group.share.partition.max.record.locks=5000", "must be less than or equal to group.share.max.partition.max.record.locks")]
    [InlineData("group.share.max.share.sessions=199", "group.share.max.size must be less than or equal to group.share.max.share.sessions")]
    [InlineData("group.share.min.session.timeout.ms=1\ngroup.share.session.timeout.ms=5000", "must be less than group.share.session.timeout.ms")]
    [InlineData("group.streams.heartbeat.interval.ms=100", "must be greater than or equal to group.streams.min.heartbeat.interval.ms")]
    [InlineData("group.streams.num.standby.replicas=3", "must be less than or equal to group.streams.max.standby.replicas")]
    [InlineData("group.share.max.session.timeout.ms=1\ngroup.streams.max.session.timeout.ms=1", "; group.streams.max.session.timeout.ms must be")]
    [InlineData("share.coordinator.state.topic.compression.codec=9", "9 is not the id of a codec")]
    [InlineData("share.coordinator.state.topic.compression.codec=-1", "-1 is not the id of a codec")]
    public void They_cause_one_warning(string text, string message)
    {
        LogLines log = new();
        ConfigurationLog.WarnOfGroupConflicts(log, Parse(""));
        ConfigurationLog.WarnOfGroupConflicts(log, Parse(text));
        Assert.Contains(message, Assert.Single(log.Texts));
    }

    [Fact]
    public void Groups_get_values_that_work()
    {
        BrokerConfiguration broker = Parse("""
            group.share.session.timeout.ms=3000
            group.streams.heartbeat.interval.ms=45000
            group.streams.num.standby.replicas=3
            share.coordinator.state.topic.compression.codec=9
            """);
        using SharingBench store = new();

        var share = new BrokerShareGroupHost(new(broker), static () => MetadataImage.Empty, store).SettingsOf("mailers");
        var streams = StreamsGroupConfiguration.Of(null, broker);

        Assert.Equal((3000, 1000), (share.SessionTimeoutMs, share.HeartbeatIntervalMs));
        Assert.Equal((45_000, 15_000, 2), (streams.SessionTimeoutMs, streams.HeartbeatIntervalMs, streams.StandbyReplicas));
        Assert.Equal(CompressionCodec.None, GroupConfigurationRules.ShareStateCodec(broker));
        Assert.Equal(CompressionCodec.Gzip, GroupConfigurationRules.ShareStateCodec(Parse("share.coordinator.state.topic.compression.codec=1")));
    }

    private static BrokerConfiguration Parse(string text) => BrokerConfiguration.Parse(PropertiesReader.Parse($"node.id=1\n{text}"));
}
