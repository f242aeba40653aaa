using Barnabas.Broker.Configuration;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Configs;

public sealed class OwnKeyTests
{
    /// <summary>Settings for the rows whose keys or values are checked.</summary>
    private static readonly Dictionary<(ConfigResourceType, string), (string Key, string Value)> Examples = new()
    {
        [(ConfigResourceType.Topic, "barnabas.mirror")] = ("barnabas.mirror", ""),
        [(ConfigResourceType.Topic, "barnabas.")] = ("barnabas.flush.before.ack", "false"),
        [(ConfigResourceType.Topic, "confluent.")] = ("confluent.value.schema.validation", "true"),
        [(ConfigResourceType.Broker, "barnabas.topic.rule.")] = ("barnabas.topic.rule.small", "partitions=..5"),
        [(ConfigResourceType.Broker, "barnabas.")] = ("barnabas.balancer.mode", "heal"),
        [(ConfigResourceType.Group, "share.release.backoff.")] = ("share.release.backoff.ms", "500"),
    };

    private readonly InMemoryController _controller = new();

    public static TheoryData<int> Rows => [.. Enumerable.Range(0, OwnKey.All.Count)];

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Key_is_replaced_and_listed_as_its_row_says(int index)
    {
        OwnKey row = OwnKey.All[index];
        var (key, value) = Examples.GetValueOrDefault((row.Type, row.Name), (row.Name.EndsWith('.') ? $"{row.Name}x" : row.Name, "true"));
        var resource = new ConfigResource(row.Type, row.Type == ConfigResourceType.Broker ? "" : "orders");
        _controller.Create("orders");
        Assert.Same(row, OwnKey.Find(row.Type, key));

        await ReplaceAsync(resource, new AlterConfigsRequest.AlterableConfig { Name = key, Value = value });
        ConfigEntry? listed = Describe(resource).SingleOrDefault(entry => entry.Name == key);
        await ReplaceAsync(resource);

        Assert.Equal(row.Listing == KeyListing.Hidden, listed is null);
        Assert.Equal(row.Listing == KeyListing.ReadOnly, listed is { IsReadOnly: true });
        Assert.Equal(row.SurvivesReplacement, _controller.Image.Configurations.Of(resource).ContainsKey(key));
    }

    [Fact]
    public void Tool_that_copies_a_topic_gets_only_keys_that_Apache_Kafka_knows()
    {
        var everything = ConfigTable.Topic.Definitions.ToDictionary(static key => key.Name, static key => key.DefaultText ?? "");

        var skipped = _controller.Configuration.ForTopic(everything).Describe(defaultMinInSync: null).Where(static entry => entry.IsReadOnly);

        // Apache Kafka has one internal key of its own.
        var ours = ConfigTable.Topic.Definitions.Where(static key => key.IsInternal && key.Name != "internal.segment.bytes");
        Assert.Equal(ours.Select(static key => key.Name), skipped.Select(static entry => entry.Name));
    }

    private async Task ReplaceAsync(ConfigResource resource, params AlterConfigsRequest.AlterableConfig[] settings)
    {
        var request = new AlterConfigsRequest
        {
            Resources = [new() { ResourceType = (sbyte)resource.Type, ResourceName = resource.Name, Configs = [.. settings] }],
        };
        AlterConfigsResponse response = await _controller.AlterConfigsAsync(request);
        Assert.True(response.Responses[0].ErrorCode == ErrorCode.None, response.Responses[0].ErrorMessage);
        Assert.True(_controller.Image.Shows(request, response));
    }

    private IEnumerable<ConfigEntry> Describe(ConfigResource resource)
    {
        var values = _controller.Image.Configurations.Of(resource);
        return resource.Type switch
        {
            ConfigResourceType.Topic => _controller.Configuration.ForTopic(values).Describe(defaultMinInSync: null),
            ConfigResourceType.Group => GroupConfiguration.Describe(values, _controller.Configuration),
            _ => _controller.Configuration.DescribeClusterDefaults(),
        };
    }
}
