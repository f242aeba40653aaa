using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Configs;

/// <summary>Keys that Kafka 4 has dropped, and that files, clients and tools of Kafka 3.9 still have.</summary>
public sealed class DroppedKeysTests
{
    private const string Format = "message.format.version";
    private const sbyte Topic = 2;

    [Fact]
    public async Task Topic_keeps_a_dropped_key_from_its_creation_over_a_change_to_the_next_start()
    {
        await using var broker = await EmbeddedBroker.StartAsync(("inter.broker.protocol.version", "3.6"), ("log.message.format.version", "2.8"));
        await broker.CreateTopicAsync("orders", 1, (Format, "2.8"), ("message.downconversion.enable", "false"));
        Assert.Equal("2.8", await DescribedAsync(broker));

        var altered = await broker.CallAsync(
            new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = Topic, ResourceName = "orders", Configs = [new() { Name = Format, Value = "3.0-IV1" }] }] }, 1);
        Assert.Equal(ErrorCode.None, altered.Responses[0].ErrorCode);
        await broker.RestartAsync();

        Assert.Equal("3.0-IV1", await DescribedAsync(broker));
        Assert.Equal(ErrorCode.None, (await broker.ProduceAsync("orders", "a book")).ErrorCode);
    }

    [Fact]
    public void Only_what_is_new_is_warned_about()
    {
        LogLines log = new();
        ControllerConfigValidator validator = new(BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1" })) { Logger = log };
        Dictionary<string, string> first = new() { [Format] = "2.8" };

        Assert.False(validator.Validate(ConfigResource.Topic("orders"), first, new Dictionary<string, string>()).IsFailure);
        Assert.False(validator.Validate(ConfigResource.Topic("orders"), new Dictionary<string, string>(first) { ["retention.ms"] = "1000" }, first).IsFailure);

        Assert.Equal(["Topic orders sets keys that Kafka 4 has dropped, which have no effect: message.format.version=2.8"], log.Texts);
    }

    private static async Task<string?> DescribedAsync(EmbeddedBroker broker)
    {
        var response = await broker.CallAsync(new DescribeConfigsRequest { Resources = [new() { ResourceType = Topic, ResourceName = "orders", ConfigurationKeys = [Format] }] }, 4);
        return Assert.Single(response.Results[0].Configs).Value;
    }
}
