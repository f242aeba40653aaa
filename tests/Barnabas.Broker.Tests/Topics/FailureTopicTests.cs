using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Topics;

public sealed class FailureTopicTests
{
    [Theory]
    [InlineData(null, true)]
    [InlineData((short)1, false)]
    public async Task A_separate_controller_gives_the_topic_its_sources_retention_and_growth(short? factor, bool grows)
    {
        const string Letters = "orders.billing.dead-letter";
        await using var site = await QuorumSite.StartWithDefaultReplicasAsync();
        KafkaBroker broker = await site.StartBrokerAsync(1);
        await using var admin = ZooKeeperSite.AdminOf(broker);
        NewTopic source = new("orders", 1, factor);
        (await admin.CreateTopicsAsync([source with { Configs = source.Configs.Add("retention.ms", "3600000") }])).EnsureSuccess();
        await QuorumSite.UntilWrittenAsync(broker, "orders");
        var field = new FailureSource("orders", TimeSpan.Zero).ToField();
        var request = new CreateTopicsRequest
        {
            Topics = [new() { Name = Letters, NumPartitions = -1, ReplicationFactor = 1, UnknownTaggedFields = [field] }],
        };

        await ZooKeeperSite.CallAsync(broker, request, 7);

        await QuorumSite.UntilAsync(() => broker.Image.Topics.Find(Letters) is not null);
        Assert.Equal(grows, broker.Image.Topics.Find(Letters)!.HasDefaultFactor);
        Assert.Equal("3600000", broker.Image.Configurations.OfTopic(Letters)["retention.ms"]);
    }
}
