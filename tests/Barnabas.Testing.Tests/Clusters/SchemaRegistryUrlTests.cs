using System.Net;
using System.Net.Sockets;
using System.Text;
using Barnabas.Network.Serving;
using Barnabas.Testing.Time;

namespace Barnabas.Testing.Tests.Clusters;

public sealed class SchemaRegistryUrlTests
{
    [Fact]
    public async Task The_url_outlives_brokers_but_not_the_cluster()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        using var http = ClientOf(kafka.SchemaRegistryProperties());
        Assert.Equal(HttpStatusCode.OK, await RegisterAsync(http, "orders-value"));

        await kafka.KillAsync();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await RegisterAsync(http, "orders-value"));
        await kafka.StartAgainAsync();
        Assert.Equal("""["orders-value"]""", await http.GetStringAsync("subjects"));

        await kafka.DisposeAsync();
        Assert.Throws<ObjectDisposedException>(() => kafka.SchemaRegistryUrl);
    }

    [Fact]
    public async Task The_registry_works_while_the_clock_stands_still()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Time = new ManualTime() });
        using var http = ClientOf(kafka.SchemaRegistryProperties());
        Assert.Equal(HttpStatusCode.OK, await RegisterAsync(http, "orders-value"));
        Assert.Contains("string", await http.GetStringAsync("schemas/ids/1"));
    }

    [Theory]
    [InlineData(SecurityProtocol.SaslSsl)]
    [InlineData(SecurityProtocol.Ssl)]
    public async Task A_secure_cluster_applies_its_users_and_acls(SecurityProtocol protocol)
    {
        await using var kafka = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { SecurityProtocol = protocol, Users = [new TestUser("alice").Writes("orders")] });
        using var alice = ClientOf(kafka.SchemaRegistryProperties("alice"));
        using var stranger = ClientOf(new() { ["schema.registry.url"] = kafka.SchemaRegistryUrl, ["schema.registry.basic.auth.user.info"] = "alice:wrong" });
        Assert.Equal(HttpStatusCode.OK, await RegisterAsync(alice, "orders-value"));
        Assert.Equal(HttpStatusCode.Forbidden, await RegisterAsync(alice, "payments-value"));
        Assert.Equal(HttpStatusCode.Unauthorized, await RegisterAsync(stranger, "orders-value"));
    }

    [Theory]
    [InlineData("HEAD /subjects HTTP/1.1\r\nHost: localhost\r\n\r\nGET /subjects HTTP/1.0\r\nHost: localhost\r\n\r\n",
        @"^HTTP/1.1 200 [^[]*\r\n\r\nHTTP/1.1 200 [^[]*\[\]$")]
    [InlineData("hello\r\n", "^HTTP/1.1 400 ")]
    [InlineData("POST /subjects/a HTTP/1.1\r\nContent-Length: -1\r\n\r\n", "^HTTP/1.1 400 ")]
    [InlineData("POST /subjects/a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nffffffff\r\n", "^HTTP/1.1 400 ")]
    public async Task Requests_are_framed_as_http_says(string sent, string expected)
    {
        await using var kafka = await KafkaCluster.StartAsync();
        using TcpClient client = new();
        await client.ConnectAsync(IPAddress.Loopback, new Uri(kafka.SchemaRegistryUrl).Port);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(sent));
        using StreamReader received = new(client.GetStream());
        Assert.Matches(expected, await received.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System));
    }

    private static HttpClient ClientOf(Dictionary<string, string> properties) => new(new HttpClientHandler { UseProxy = false })
    {
        BaseAddress = new(properties["schema.registry.url"]),
        DefaultRequestHeaders =
        {
            Authorization = properties.TryGetValue("schema.registry.basic.auth.user.info", out string? login)
                ? new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)))
                : null,
        },
    };

    private static async Task<HttpStatusCode> RegisterAsync(HttpClient http, string subject)
    {
        using var response = await http.PostAsJsonAsync($"subjects/{subject}/versions", new { schema = "\"string\"" });
        return response.StatusCode;
    }
}
