using Barnabas.Broker.Configuration;
using Barnabas.Broker.Groups.Streams;

namespace Barnabas.Broker.Tests.Configuration;

/// <summary>Settings of share and Streams groups that Apache Kafka refuses.</summary>
public sealed class GroupConfigurationRulesTests
{
    [Theory]
    [InlineData("group.share.record.lock.duration.ms=5000", "must be greater than or equal to group.share.min.record.lock.duration.ms")]
    [InlineData("group.share.partition.max.record.locks=5000", "must be less than or equal to group.share.max.partition.max.record.locks")]
    [InlineData("group.share.max.share.sessions=199", "group.share.max.size must be less than or equal to group.share.max.share.sessions")]
    [InlineData("group.share.min.session.timeout.ms=1\ngroup.share.session.timeout.ms=5000", "must be less than group.share.session.timeout.ms")]
    [InlineData("group.streams.heartbeat.interval.ms=100", "must be greater than or equal to group.streams.min.heartbeat.interval.ms")]
    [InlineData("group.streams.num.standby.replicas=3", "must be less than or equal to group.streams.max.standby.replicas")]
    [InlineData("group.share.max.session.timeout.ms=1\ngroup.streams.max.session.timeout.ms=1", "group.streams.max.session.timeout.ms must be")]
    [InlineData("share.coordinator.state.topic.compression.codec=9", "9 is not the id of a codec")]
    [InlineData("share.coordinator.state.topic.compression.codec=-1", "-1 is not the id of a codec")]
    public void They_are_refused_in_the_file(string text, string message) =>
        Assert.Contains(message, Assert.Throws<ConfigurationException>(() => Parse(text)).Message);

    [Fact]
    public void A_stored_value_that_is_out_of_bounds_loads_and_is_reported()
    {
        const string Key = "group.share.assignment.interval.ms";

        BrokerConfiguration broker = Parse("").WithDynamic(new Dictionary<string, string> { [Key] = "20000" }, new Dictionary<string, string>());

        Assert.Null(broker.ErrorOfStoredValues());
        Assert.Equal("20000", broker.TextOf(Key));
        Assert.StartsWith($"{Key} must be less than or equal to", Assert.Single(broker.Errors));
    }

    [Fact]
    public void A_group_whose_session_is_shorter_than_the_heartbeat_interval_gets_a_shorter_interval()
    {
        BrokerConfiguration broker = Parse("group.streams.min.session.timeout.ms=3000");

        var streams = StreamsGroupConfiguration.Of(new Dictionary<string, string> { ["streams.session.timeout.ms"] = "3000" }, broker);

        Assert.Equal((3000, 1000), (streams.SessionTimeoutMs, streams.HeartbeatIntervalMs));
    }

    private static BrokerConfiguration Parse(string text) => BrokerConfiguration.Parse(PropertiesReader.Parse($"node.id=1\n{text}"));
}
