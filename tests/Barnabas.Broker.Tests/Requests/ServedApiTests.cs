using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Apis;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>A handler that no part returns still compiles. So this compares the handlers with the schemas in <c>protocol/api</c>.</summary>
public sealed class ServedApiTests
{
    [Fact]
    public async Task Every_api_is_served_on_the_listeners_that_its_schema_names()
    {
        // Only a broker that exports metrics has the APIs of client telemetry.
        await using var node = await EmbeddedBroker.StartAsync(("barnabas.http.listener", "auto"));

        Assert.Equal(ApisOf(ApiListeners.Broker), KeysOf(node.Broker.Apis));

        // Kafka 3.9's controllers list ControlledShutdown, which only brokers on ZooKeeper send.
        Assert.Equal(ApisOf(ApiListeners.Controller).Except([ApiKey.ControlledShutdown]), KeysOf(node.Broker.ControllerApis));
    }

    private static IEnumerable<ApiKey> ApisOf(ApiListeners listener) =>
        ApiTable.All.Where(api => api.Listeners.HasFlag(listener)).Select(static api => api.Key);

    private static IEnumerable<ApiKey> KeysOf(HandlerTable table) => table.Handlers.Select(static handler => handler.Key);
}
