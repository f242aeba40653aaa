using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.SecureClusters;

/// <summary>The steps of docs/security/README.md, with real nodes.</summary>
public sealed class SecureClusterTests : IAsyncDisposable
{
    private const int PortsPerNode = 4;
    private const string Ready = "Barnabas listens on";

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private readonly TemporaryDirectory _home = new();
    private readonly Dictionary<int, RealTool> _nodes = [];
    private readonly int _firstPort = Ports.NextRow(4 * PortsPerNode);

    private string Root => _home.Combine("prod");

    private string Profile => Path.Combine(Root, "admin.properties");

    private string Admin => $"--bootstrap-server {AddressOf(1)} --command-config {Profile}";

    public async ValueTask DisposeAsync()
    {
        foreach (RealTool node in _nodes.Values)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(node.Output);
            await node.DisposeAsync();
        }

        _home.Dispose();
    }

    [Fact]
    public async Task Cluster_serves_only_its_users_grows_and_renews_its_certificates()
    {
        await RunAsync("cluster", $"init {Root} --hosts {AddressOf(1)},{AddressOf(2)},{AddressOf(3)}");
        await StartAsync(1, 2, 3);

        await WithProfilesAsync($"profile add admin --command-config {Profile}");
        await WithProfilesAsync("topics --profile admin --create --topic orders");
        await UntilInSyncAsync("orders");
        await WithProfilesAsync("schemas list --profile admin");
        await Task.WhenAll(_nodes.Keys.Select(RefusesStrangersAsync));
        await RefusesUserWithoutAclsAsync();
        await RenewAsync();

        await RunAsync("cluster", $"add-node {Root} --host {AddressOf(4)}");
        await StartAsync(4);
        await RunAsync("topics", $"{Admin} --create --topic wide --replica-assignment 4:1:2");
        await RunAsync("console-producer", $"{Admin} --topic wide --sync", "a pen\n");

        _nodes[2].Terminate();
        await _nodes[2].EndAsync();
        await _nodes[2].DisposeAsync();
        _nodes.Remove(2);
        Directory.Delete(FolderOf(2), recursive: true);
        await RunAsync("cluster", $"add-node {Root} --replace 2");
        await StartAsync(2);
        await UntilInSyncAsync("wide");

        (await Tool.JavaAsync("console-producer", $"{Admin} --topic wide --sync", "a book\n")).Succeeded();
        var read = await Tool.JavaAsync("console-consumer", $"{Admin} --topic wide --from-beginning --max-messages 2");
        Assert.Equal(["a pen", "a book"], read.Succeeded().Lines);
    }

    private static async Task<string> RunAsync(string tool, string arguments, string input = "") =>
        (await OurTool.RunAsync(tool, arguments, input)).Succeeded().Out;

    private int PortOf(int node) => _firstPort + ((node - 1) * PortsPerNode);

    private string AddressOf(int node) => $"127.0.0.1:{PortOf(node)}";

    private string FolderOf(int node) => _home.Combine($"machine {node}");

    private string Password() => Regex.Match(File.ReadAllText(Profile), "password=\"(.*?)\"").Groups[1].Value;

    private async Task WithProfilesAsync(string arguments)
    {
        Dictionary<string, string> variables = new() { ["XDG_CONFIG_HOME"] = _home.Path };
        (await Tool.RunAsync(RealTool.Executable, OurTool.Words(arguments), environment: variables)).Succeeded();
    }

    private async Task StartAsync(params int[] nodes)
    {
        foreach (int node in nodes)
        {
            Directory.Move(Path.Combine(Root, $"node-{node}"), FolderOf(node));
            _nodes[node] = RealTool.Start("server", "start", Path.Combine(FolderOf(node), "server.properties"));
        }

        await Task.WhenAll(nodes.Select(node => _nodes[node].SeeAsync(Ready)));
    }

    private Task UntilInSyncAsync(string topic) => Poll.UntilAsync(
        $"{topic} has three replicas in sync",
        Bound,
        async () => Regex.IsMatch((await OurTool.RunAsync("topics", $"{Admin} --describe --topic {topic}")).Out, @"Isr: \d,\d,\d"),
        everyMilliseconds: 500);

    private async Task RefusesStrangersAsync(int node)
    {
        // DescribeCluster v0, which brokers and controllers serve.
        byte[] request = [0, 0, 0, 13, 0, 60, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0];
        using var ofNode = X509Certificate2.CreateFromPemFile(Path.Combine(FolderOf(node), "node.pem"));
        foreach (int port in Enumerable.Range(PortOf(node), 3))
        {
            Assert.False(await RespondsAsync(port, request, certificate: null));
            Assert.Equal(port != PortOf(node), await RespondsAsync(port, request, ofNode));
        }

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = Trust() });
        http.BaseAddress = new($"https://127.0.0.1:{PortOf(node) + 3}");
        foreach (string path in (string[])["api/topics", "subjects", "metrics"])
        {
            using var refused = await http.GetAsync(path);
            Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        }

        using var login = await http.PostAsJsonAsync("api/session", new { user = "admin", password = Password() });
        using var topics = await http.GetAsync("api/topics");
        Assert.Equal(HttpStatusCode.OK, topics.StatusCode);
    }

    private async Task RefusesUserWithoutAclsAsync()
    {
        string file = _home.Combine("shop.properties");
        File.WriteAllText(file, File.ReadAllText(Profile).Replace("\"admin\"", "\"shop\"", StringComparison.Ordinal));
        await RunAsync("configs", $"{Admin} --alter --user shop --add-config SCRAM-SHA-512=[password={Password()}]");
        await Poll.UntilAsync("the brokers know the user, and refuse its topic", Bound, async () =>
        {
            var result = await OurTool.RunAsync("topics", $"--bootstrap-server {AddressOf(1)} --command-config {file} --create --topic own");
            return Regex.IsMatch(result.Failed().Out + result.Error, "[Aa]uthoriz");
        });
    }

    private async Task RenewAsync()
    {
        await RunAsync("cluster", $"renew {Root}");
        string folder = Assert.Single(Directory.GetDirectories(Root, "renewed-*"));
        await Task.WhenAll(_nodes.Keys.Select(async node =>
        {
            string store = Path.Combine(FolderOf(node), "node.pem");
            File.Move(Path.Combine(folder, $"node-{node}.pem"), store, overwrite: true);
            using var renewed = X509Certificate2.CreateFromPemFile(store);
            foreach (int port in Enumerable.Range(PortOf(node), PortsPerNode))
            {
                await Poll.UntilAsync($"port {port} has the new certificate", Bound, IsRenewedAsync, everyMilliseconds: 1000);

                async Task<bool> IsRenewedAsync()
                {
                    using var client = new TcpClient();
                    await using var tls = await ConnectAsync(client, port, renewed);
                    return renewed.Equals(tls.RemoteCertificate);
                }
            }
        }));
    }

    private async Task<bool> RespondsAsync(int port, byte[] request, X509Certificate2? certificate)
    {
        try
        {
            using var client = new TcpClient();
            await using var tls = await ConnectAsync(client, port, certificate);
            await tls.WriteAsync(request);
            return await tls.ReadAsync(new byte[1]).AsTask().WaitAsync(Bound) > 0;
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return false;
        }
    }

    private async Task<SslStream> ConnectAsync(TcpClient client, int port, X509Certificate2? certificate)
    {
        await client.ConnectAsync(IPAddress.Loopback, port);
        var options = Trust();
        options.ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true);
        var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(options).WaitAsync(Bound);
        return tls;
    }

    private SslClientAuthenticationOptions Trust()
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(Path.Combine(Root, "authority", "ca.pem"));
        return new() { TargetHost = "127.0.0.1", CertificateChainPolicy = policy, AllowTlsResume = false };
    }
}
