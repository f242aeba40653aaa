using Barnabas.Broker.Configuration;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Broker.Topics;

namespace Barnabas.Broker.Tests.Topics;

public sealed class AutoTopicCreationTests
{
    private readonly InMemoryController _controller = new(("num.partitions", "4"));
    private readonly LogLines _log = new();

    [Theory]
    [InlineData("broker.rack", "a", 4)]
    [InlineData("num.partitions", "1", 1)]
    public async Task Default_of_the_controller_applies_unless_the_broker_sets_its_own(string key, string value, int partitions)
    {
        await CreationOf(key, value).CreateAsync(["fresh"]);

        Assert.Equal(partitions, _controller.Image.Topics.Find("fresh")!.Partitions.Length);
    }

    [Theory]
    [InlineData("__consumer_offsets", "offsets.topic.replication.factor")]
    [InlineData("__transaction_state", "transaction.state.log.replication.factor")]
    [InlineData("orders", "default.replication.factor")]
    public async Task Failure_is_logged_once_with_its_remedy(string topic, string key)
    {
        var creation = CreationOf(key, "3");

        await creation.CreateAsync([topic]);
        await creation.CreateAsync([topic]);

        Assert.Matches($"{topic} cannot be created.*3.*Start more brokers, or lower {key}", Assert.Single(_log.Texts));
    }

    private AutoTopicCreation CreationOf(string key, string value)
    {
        var configuration = BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1", [key] = value });
        return _controller.CreationFor(() => configuration, _log);
    }
}
