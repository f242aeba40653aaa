using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Apis;

namespace Barnabas.Broker.Tests.Quorum;

[Slow]
public sealed class SlowControllerTests
{
    [Fact]
    public async Task Forwarded_request_outlasts_a_session_and_holds_up_no_heartbeat()
    {
        int heartbeats = 0;
        int requests = 0;
        await using var site = await QuorumSite.StartAsync(options => options with
        {
            Decorate = handler => handler.Key is not (ApiKey.BrokerHeartbeat or ApiKey.Envelope)
                ? handler
                : new Interceptor(handler, async (real, context, body) =>
                {
                    var response = await real.HandleAsync(context, body);
                    if (real.Key == ApiKey.BrokerHeartbeat)
                    {
                        Interlocked.Increment(ref heartbeats);
                    }
                    else if (Interlocked.Increment(ref requests) == 1)
                    {
                        int before = Volatile.Read(ref heartbeats);
                        await QuorumSite.UntilAsync(() => Volatile.Read(ref heartbeats) > before + 12);
                    }

                    return response;
                }),
        });
        var broker = await site.StartBrokerAsync(1, null, null, "broker.session.timeout.ms=2000", "broker.heartbeat.interval.ms=200");

        await QuorumSite.CreateTopicAsync(broker, "orders", 1);

        Assert.Equal(1, requests);
    }
}
