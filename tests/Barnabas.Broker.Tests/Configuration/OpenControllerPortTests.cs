using Barnabas.Broker.Configuration;

namespace Barnabas.Broker.Tests.Configuration;

public sealed class OpenControllerPortTests
{
    [Theory]
    [InlineData("SASL_PLAINTEXT", "", 1)]
    [InlineData("SASL_PLAINTEXT", "listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT", 0)]
    [InlineData("PLAINTEXT", "", 0)]
    public void Warning_names_a_port_that_only_the_default_leaves_open(string protocol, string map, int warnings)
    {
        var log = new LogLines();
        var properties = PropertiesReader.Parse($"""
            node.id=1
            process.roles=broker,controller
            listeners={protocol}://one:9092,CONTROLLER://one:9093
            inter.broker.listener.name={protocol}
            controller.listener.names=CONTROLLER
            controller.quorum.bootstrap.servers=one:9093
            {map}
            """);

        ConfigurationLog.WarnOfOpenControllerPort(log, BrokerConfiguration.Parse(properties));

        Assert.Equal(warnings, log.Texts.Count(static line => line.Contains("CONTROLLER takes anybody")));
    }
}
