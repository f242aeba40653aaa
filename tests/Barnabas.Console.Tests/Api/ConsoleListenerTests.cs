using System.Net;
using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Images;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class ConsoleListenerTests(Shop shop)
{
    private const short Plaintext = 0, SaslPlaintext = 2, SaslSsl = 3;

    [Theory]
    [InlineData("", "127.0.0.1:3")]
    [InlineData("clear", "127.0.0.1:2")]
    public void Passwords_go_through_tls_unless_another_listener_is_named(string name, string address) =>
        Assert.Equal(address, Choose(name).OptionsOf(null, TimeProvider.System).BootstrapServers);

    [Theory]
    [InlineData("OPEN", "by password")]
    [InlineData("TYPO", "no listener TYPO")]
    public void Naming_a_listener_is_no_way_around_the_login(string name, string words) => Assert.Contains(words, Assert.Throws<Refusal>(() => Choose(name)).Message);

    [Theory]
    [InlineData("listener.name.safe.ssl.client.auth", "127.0.0.1:2")]
    [InlineData("ssl.client.auth", "127.0.0.1:3")]
    public void A_listener_that_requires_a_certificate_comes_last(string key, string address) =>
        Assert.Equal(address, Choose("required", key).OptionsOf(null, TimeProvider.System).BootstrapServers);

    [Theory]
    [InlineData("0.0.0.0", "", "192.0.2.1", false)]
    [InlineData("0.0.0.0", "", "127.0.0.1", true)]
    [InlineData("0.0.0.0", "inner", "192.0.2.1", true)]
    [InlineData("localhost", "", "192.0.2.1", true)]
    public void Passwords_that_were_kept_from_the_network_are_not_taken_from_it(string clientsHost, string named, string peer, bool isTaken)
    {
        var configuration = BrokerConfiguration.Parse(new Dictionary<string, string>
        {
            ["node.id"] = "1",
            ["listeners"] = $"INNER://127.0.0.1:1,OUTER://{clientsHost}:2",
            ["advertised.listeners"] = "INNER://127.0.0.1:1,OUTER://localhost:2",
            ["listener.security.protocol.map"] = "INNER:SASL_PLAINTEXT,OUTER:SASL_PLAINTEXT",
            ["inter.broker.listener.name"] = "INNER",
            ["sasl.mechanism.inter.broker.protocol"] = "PLAIN",
            ["sasl.enabled.mechanisms"] = "PLAIN",
            ["listener.name.outer.sasl.enabled.mechanisms"] = "OAUTHBEARER",
            ["barnabas.console.listener.name"] = named,
        });
        var cluster = shop.Site.Cluster.Broker.Image.Cluster;
        var broker = cluster.Brokers[1] with { Endpoints = [new("INNER", "127.0.0.1", 1, SaslPlaintext), new("OUTER", "localhost", 2, SaslPlaintext)] };
        cluster = cluster with { Brokers = cluster.Brokers.SetItem(1, broker) };

        var refusal = Record.Exception(() => ConsoleListener.Choose(configuration, cluster, IPAddress.Parse(peer)));

        Assert.Equal(isTaken ? null : "The listener INNER is bound to loopback", refusal?.Message.Split(',')[0]);
    }

    private ConsoleListener Choose(string value, string key = "barnabas.console.listener.name")
    {
        var cluster = shop.Site.Cluster.Broker.Image.Cluster;
        Endpoint[] endpoints = [new("OPEN", "127.0.0.1", 1, Plaintext), new("CLEAR", "127.0.0.1", 2, SaslPlaintext), new("SAFE", "127.0.0.1", 3, SaslSsl)];
        return ConsoleListener.Choose(
            BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1", ["sasl.enabled.mechanisms"] = "PLAIN", [key] = value }),
            cluster with { Brokers = cluster.Brokers.SetItem(1, cluster.Brokers[1] with { Endpoints = [.. endpoints] }) },
            IPAddress.Loopback);
    }
}
