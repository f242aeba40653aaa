using Barnabas.Broker.Configuration;
using Barnabas.Broker.Listeners;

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
}
