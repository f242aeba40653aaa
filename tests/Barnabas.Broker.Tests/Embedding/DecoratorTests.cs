using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Embedding;

[Slow]
public sealed class DecoratorTests
{
    [Fact]
    public async Task Response_that_a_decorator_has_kept_stays_as_it_was_sent()
    {
        ProduceResponse? kept = null;
        await using var site = await QuorumSite.StartAsync();
        var broker = await site.StartBrokerAsync(1, adjust: Interceptor.Of(ApiKey.Produce, async (real, context, body) =>
            kept = (ProduceResponse?)await real.HandleAsync(context, body)));
        await QuorumSite.CreateTopicAsync(broker, "orders", 1);

        await QuorumSite.UntilWrittenAsync(broker, "orders");

        var partition = Assert.Single(Assert.Single(kept!.Responses).PartitionResponses);
        Assert.Equal((ErrorCode.None, 0), (partition.ErrorCode, partition.BaseOffset));
    }
}
