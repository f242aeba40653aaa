using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.Tests.Processes;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.EndToEnd.Tests.Shipping;

public sealed class ConsoleCommandTests(ShopInBrowser shop)
{
    [Fact]
    public async Task The_printed_address_opens_a_secure_cluster_with_its_schemas()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext });
        await kafka.CreateTopicAsync("invoices");
        await shop.Site.Http.AskAsync(
            kafka.SchemaRegistryUrl, "POST /subjects/invoices-value/versions", 200, RegistryCalls.Schema, RegistryCalls.Basic("admin", "admin-secret"));
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "client.properties");
        await File.WriteAllLinesAsync(
            file, [.. kafka.ClientProperties().Select(static pair => $"{pair.Key}={pair.Value}"), "basic.auth.user.info=admin:admin-secret"]);

        await File.WriteAllTextAsync($"{file}.wrong", (await File.ReadAllTextAsync(file)).Replace("admin-secret", "wrong"));
        Assert.Contains("check the username and password", (await RunAsync("--command-config", $"{file}.wrong")).Failed().Error);

        using var console = await ConsoleProcess.StartAsync("--command-config", file, "--schema-registry", kafka.SchemaRegistryUrl);
        Assert.Contains("/?token=", console.Url);
        await console.Http.GetStringAsync(console.Url);
        Assert.Contains("invoices-value", await console.Http.GetStringAsync("api/subjects"));

        var tab = await shop.OpenAsync("topics");
        await tab.Page.GotoAsync(console.Url);
        await tab.SeeAsync("invoices");
        await tab.Page.GotoAsync(shop.Site.Url);
    }

    [Fact]
    public async Task Several_clusters_are_shown_read_only_although_one_is_down()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext });
        await kafka.CreateTopicAsync("salaries");
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "office.properties");
        await File.WriteAllLinesAsync(file, kafka.ClientProperties().Select(static pair => $"{pair.Key}={pair.Value}"));
        using var down = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        down.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var console = await ConsoleProcess.StartAsync(
            "--cluster", $"shop={shop.Site.Cluster.BootstrapServers}", "--cluster", $"office={file}",
            "--cluster", $"depot={down.LocalEndPoint}", "--read-only");
        using var withoutToken = await console.Http.GetAsync("clusters/office/api/topics");
        Assert.Contains("with its token", await withoutToken.Content.ReadAsStringAsync());
        await console.Http.GetStringAsync(console.Url);
        using var change = await console.Http.PostAsJsonAsync("clusters/office/api/topic?topic=more", new { });
        Assert.Contains("--read-only", await change.Content.ReadAsStringAsync());

        var tab = await shop.OpenAsync("topics");
        await tab.Page.GotoAsync(console.Url);
        await tab.SeeAsync("shop.orders");
        await tab.ChooseAsync("Shown cluster", "office");
        await tab.FollowAsync("salaries");
        await tab.SeeAsync("Formats");
        await tab.SeeAsync("Read-only");
        await tab.SeeAsync("Barnabas office");
        Assert.Equal("office · salaries · Barnabas", await tab.Page.TitleAsync());
        await tab.MissAsync("Delete topic");
        await tab.Page.GotoAsync(shop.Site.Url);
    }

    [Theory]
    [InlineData("--cluster", "a=localhost:1", "cannot be combined")]
    [InlineData("--listen", "0.0.0.0:9070", "use a tunnel")]
    [InlineData("--listen", "nowhere", "a port or host:port")]
    [InlineData("--schema-registry", "ftp://localhost", "list of URLs")]
    public async Task A_mistake_is_explained(string flag, string value, string words) =>
        Assert.Contains(words, (await RunAsync("--bootstrap-server", shop.Site.Cluster.BootstrapServers, flag, value)).Failed().Error);

    private static Task<ToolResult> RunAsync(params string[] flags) => Tool.RunAsync(BrokerProcess.Executable(), ["console", .. flags]);
}
