using Barnabas.Broker.Configuration;
using Barnabas.Broker.DynamicConfigs;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Broker.Tests.Configuration;

/// <summary>A broker judges a protected topic's change by its own defaults, which the controller's file may lack.</summary>
public sealed class ProtectionCheckTests
{
    [Theory]
    [InlineData("prod.orders", "-1", ErrorCode.PolicyViolation)]
    [InlineData("prod.orders", "168", ErrorCode.None)]
    [InlineData("test.orders", "-1", ErrorCode.None)]
    public void Eight_days_are_refused_if_the_broker_keeps_records_for_longer(string topic, string hours, ErrorCode expected)
    {
        MetadataImage image = MetadataImage.Empty.After(
        [
            new VersionedRecord(new TopicRecord { Name = topic, TopicId = Guid.AllBitsSet }, 0),
            new VersionedRecord(
                new ConfigRecord { ResourceType = (sbyte)ConfigResourceType.Broker, ResourceName = "", Name = "barnabas.topic.rule.all", Value = "prefix=prod. protected=true" },
                0),
        ]);
        var broker = BrokerConfiguration.Unchecked(new Dictionary<string, string> { ["log.retention.hours"] = hours });
        var change = new ConfigAlteration(
            new ConfigResource(ConfigResourceType.Topic, topic), [new ConfigChange("retention.ms", ConfigOperation.Set, "691200000")], Replaces: false);

        Assert.Equal(expected, AlterationCheck.CheckProtection(image, broker, change).Code);
    }
}
