using System.Net;
using Barnabas.Broker.Configuration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.Tests.Fixtures;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class OpenConsoleTests(Shop shop)
{
    private const string Key = "barnabas.console.open.listener.name";

    /// <summary>Stands for the gateway of a container's network. Nothing connects to it.</summary>
    private static readonly IPAddress Gateway = IPAddress.Parse("192.0.2.1");

    [Theory]
    [InlineData("PLAINTEXT", "PLAINTEXT", false, false)]
    [InlineData("SSL", "PLAINTEXT", true, false)]
    [InlineData("SASL_PLAINTEXT", "PLAINTEXT", false, true)]
    [InlineData("SASL_PLAINTEXT", "SASL_SSL", false, true)]
    [InlineData("SASL_SSL", "PLAINTEXT", true, true)]
    public void Another_machine_is_treated_as_a_client_of_the_named_listener(string named, string other, bool isHttps, bool hasLogin)
    {
        ConsoleListener listener = Admit(named, other, isHttps, (Key, "docker"));

        Assert.Equal("DOCKER", listener.ListenerName);
        Assert.Equal(hasLogin, listener.HasLogin);
    }

    [Theory]
    [InlineData("SSL", "PLAINTEXT", "has TLS, so other machines need it too")]
    [InlineData("SASL_SSL", "SASL_PLAINTEXT", "has TLS, so other machines need it too")]
    [InlineData("PLAINTEXT", "SASL_PLAINTEXT", "HOST has logins")]
    public void The_setting_is_no_way_around_tls_or_logins(string named, string other, string words) =>
        Assert.Contains(words, Assert.Throws<Refusal>(() => Admit(named, other, isHttps: false, (Key, "DOCKER"))).Message);

    [Theory]
    [InlineData("SSL", "PLAINTEXT", "ssl.client.auth", "required", "by password")]
    [InlineData("PLAINTEXT", "SSL", "ssl.client.auth", "required", "HOST has logins")]
    [InlineData("SASL_SSL", "PLAINTEXT", "sasl.enabled.mechanisms", "GSSAPI", "by password")]
    [InlineData("PLAINTEXT", "PLAINTEXT", "listeners", "HOST://:1,DOCKER://127.0.0.1:2", "bound to loopback")]
    [InlineData("SASL_SSL", "PLAINTEXT", "listeners", "HOST://:1,DOCKER://localhost:2", "bound to loopback")]
    [InlineData("PLAINTEXT", "PLAINTEXT", Key, "TYPO", $"no listener TYPO. Correct {Key}")]
    [InlineData("PLAINTEXT", "PLAINTEXT", Key, "CONTROLLER", "no listener CONTROLLER")]
    public void A_listener_that_the_browser_could_not_use_opens_nothing(string named, string other, string key, string value, string words) =>
        Assert.Contains(words, Assert.Throws<Refusal>(() => Admit(named, other, isHttps: true, (Key, "DOCKER"), (key, value))).Message);

    [Theory]
    [InlineData(Key, "")]
    [InlineData("barnabas.console.listener.name", "DOCKER")]
    [InlineData("barnabas.schema.registry.listener.name", "DOCKER")]
    [InlineData("barnabas.http.listener", "0.0.0.0:9080")]
    [InlineData("barnabas.http.host.names", "kafka")]
    public void No_other_key_opens_the_console_and_the_refusal_names_the_one_that_does(string key, string value)
    {
        Assert.Contains(Key, Assert.Throws<Refusal>(() => Admit("PLAINTEXT", "PLAINTEXT", isHttps: true, (key, value))).Message);
        Assert.Contains("unencrypted", Assert.Throws<Refusal>(() => Admit("SASL_PLAINTEXT", "PLAINTEXT", isHttps: false, (key, value))).Message);
    }

    [Fact]
    public void Two_different_listeners_stop_the_start()
    {
        const string Used = "barnabas.console.listener.name";
        Admit("PLAINTEXT", "PLAINTEXT", isHttps: false, (Key, "DOCKER"), (Used, "docker"));

        var failure = Assert.Throws<ConfigurationException>(() => Admit("PLAINTEXT", "PLAINTEXT", isHttps: false, (Key, "DOCKER"), (Used, "HOST")));

        Assert.Contains($"{Key} is DOCKER, but {Used} is HOST", failure.Message);
    }

    [Theory]
    [InlineData(AclPermission.Deny, "192.0.2.1")]
    [InlineData(AclPermission.Allow, "127.0.0.1")]
    public void An_anonymous_user_does_not_get_around_the_host_of_an_acl(AclPermission permission, string host)
    {
        var acls = new AclsImage(AclsImage.Empty.Entries.Add(
            Guid.Empty, new() { Principal = "User:ANONYMOUS", PermissionType = (sbyte)permission, Host = host, ResourceType = 2, PatternType = 3 }));

        Assert.Throws<Refusal>(() => HostAcls.Check(acls, user: null, Gateway, matchesRanges: true));
    }

    [Fact]
    public async Task A_secured_cluster_still_asks_for_the_password()
    {
        await using var site = await Site.StartAsync(new KafkaClusterOptions
        {
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Configuration = new Dictionary<string, string> { [Key] = "SASL_PLAINTEXT" },
        });

        await site.CallAsync("GET topics", null, HttpStatusCode.Unauthorized);
        await site.CallAsync("POST session", new { user = "admin", password = "admin-secret" });
        await site.CallAsync("GET topics");
    }

    [Fact]
    public async Task Rebound_names_other_sites_and_proxies_to_a_listener_on_loopback_are_refused()
    {
        await using var site = await Site.StartAsync(new() { Configuration = new Dictionary<string, string> { [Key] = "PLAINTEXT" } });

        Assert.Equal(200, await StatusAsync("Host", "localhost:29080"));
        Assert.Equal(421, await StatusAsync("Host", "rebound.example"));
        Assert.Equal(403, await StatusAsync("Origin", "http://other.example"));
        Assert.Equal(403, await StatusAsync("Sec-Fetch-Site", "cross-site"));
        Assert.Equal(403, await StatusAsync("X-Forwarded-For", "192.0.2.7"));

        async Task<int> StatusAsync(string header, string value)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"{site.Url}/api/topics") { Headers = { { header, value } } };
            using var response = await site.Http.SendAsync(request);
            return (int)response.StatusCode;
        }
    }

    /// <summary>Decides on a request from the gateway, for a broker whose listeners DOCKER and HOST have these protocols.</summary>
    private ConsoleListener Admit(string docker, string host, bool isHttps, params (string Key, string Value)[] settings)
    {
        Dictionary<string, string> properties = new()
        {
            ["node.id"] = "1",
            ["listeners"] = "HOST://:1,DOCKER://:2",
            ["advertised.listeners"] = "HOST://localhost:1,DOCKER://kafka:2",
            ["listener.security.protocol.map"] = $"HOST:{host},DOCKER:{docker}",
            ["inter.broker.listener.name"] = "HOST",
            ["sasl.mechanism.inter.broker.protocol"] = "PLAIN",
            ["sasl.enabled.mechanisms"] = "PLAIN",
        };
        Array.ForEach(settings, setting => properties[setting.Key] = setting.Value);
        var cluster = shop.Site.Cluster.Broker.Image.Cluster;
        var broker = cluster.Brokers[1] with { Endpoints = [new("HOST", "localhost", 1, IdOf(host)), new("DOCKER", "kafka", 2, IdOf(docker))] };
        cluster = cluster with { Brokers = cluster.Brokers.SetItem(1, broker) };

        var listener = ConsoleListener.Choose(BrokerConfiguration.Parse(properties), cluster, Gateway);
        listener.CheckPeer(new DefaultHttpContext { Connection = { RemoteIpAddress = Gateway } }, isHttps);
        return listener;

        static short IdOf(string protocol) => (short)Enum.Parse<SecurityProtocol>(protocol.Replace("_", ""), ignoreCase: true);
    }
}
