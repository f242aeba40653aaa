using Barnabas.Broker.Configuration;
using Barnabas.Broker.Listeners;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Listeners;

public sealed class ListenerLimitsTests
{
    [Theory]
    [InlineData("", null)]
    [InlineData(",SSL://localhost:3", "PLAINTEXT")]
    public void Listener_between_brokers_is_exempt_from_the_rate_only_if_clients_have_another(string other, string? exempt)
    {
        var rates = ListenerLimits.Of(BrokerConfiguration.Parse(PropertiesReader.Parse($"""
            node.id=1
            listeners=PLAINTEXT://localhost:1,CONTROLLER://localhost:2{other}
            controller.listener.names=CONTROLLER
            max.connection.creation.rate=9
            listener.name.plaintext.max.connection.creation.rate=5
            """)), null).Rates;
        Assert.Equal((9, 5, exempt), (rates.OfServer, rates.OfListeners["PLAINTEXT"], rates.ExemptListener));
    }

    [Theory]
    [InlineData("", false, "PLAINTEXT", true)]
    [InlineData(",SSL://localhost:3", false, "PLAINTEXT", false)]
    [InlineData(",SSL://localhost:3\nlistener.name.plaintext.max.connections=5", false, "PLAINTEXT", true)]
    [InlineData("", true, "CONTROLLER", false)]
    public void Nodes_have_a_reserve_on_their_listener(string more, bool isOfController, string listener, bool isShared)
    {
        var addresses = isOfController ? null : new AddressQuotas(Threads.System, NullLogger.Instance);

        var reserve = ListenerLimits.Of(Parse(more), addresses).Reserve;

        Assert.Equal((listener, isShared), (Assert.Single(reserve.Listeners), reserve.AreShared));
        Assert.InRange(reserve.Size, 2, 1024);
    }

    [Theory]
    [InlineData("", int.MaxValue)]
    [InlineData("\nsocket.listen.backlog.size=50", 50)]
    public void Backlog_is_the_limit_of_the_system_unless_it_is_set(string more, int backlog) =>
        Assert.Equal(backlog, ListenerLimits.Of(Parse(more), null).SocketListenBacklogSize);

    private static BrokerConfiguration Parse(string more) => BrokerConfiguration.Parse(PropertiesReader.Parse($"""
        node.id=1
        controller.listener.names=CONTROLLER
        listeners=PLAINTEXT://localhost:1,CONTROLLER://localhost:2{more}
        """));
}
