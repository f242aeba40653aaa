using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Interop.Tests.Tls;

/// <summary>Our executable with stores made by openssl and keytool, seen only through its ports and its tools.</summary>
public sealed class SecuredProcessTests(TlsBrokers files) : IClassFixture<TlsBrokers>
{
    private const string Alice = "1.2.840.113549.1.9.1=#16056140622e63,CN=alice,O=Shop\\, Inc.,C=DE";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly int _port = Ports.Next(), _httpPort = Ports.Next();

    private string Address => $"127.0.0.1:{_port}";

    [Fact]
    public async Task Console_over_https_takes_a_password_and_no_plain_http()
    {
        await using BrokerProcess node = await DescribeAsync("SASL_SSL");
        node.Set("barnabas.console.listener.name", "SECURE");
        node.Set("sasl.enabled.mechanisms", "PLAIN");
        node.Set("listener.name.secure.plain.sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required user_admin=secret;");
        node.Set("ssl.cipher.suites", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_EMPTY_RENEGOTIATION_INFO_SCSV");
        await StartAsync(node);
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = Trusting(), UseProxy = false }) { BaseAddress = new($"https://127.0.0.1:{_httpPort}/") };

        Assert.Contains("<html", await http.GetStringAsync(""));
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("api/topics")).StatusCode);
        Assert.False((await http.PostAsJsonAsync("api/session", new { user = "admin", password = "wrong" })).IsSuccessStatusCode);
        using HttpResponseMessage login = (await http.PostAsJsonAsync("api/session", new { user = "admin", password = "secret" })).EnsureSuccessStatusCode();
        Assert.Contains("secure", Assert.Single(login.Headers.GetValues("Set-Cookie")), StringComparison.OrdinalIgnoreCase);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("api/topics")).StatusCode);
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync($"http://127.0.0.1:{_httpPort}/api/topics"));
    }

    [Fact]
    public async Task Renewed_certificate_is_shown_without_a_restart_and_one_for_another_subject_is_not()
    {
        await using BrokerProcess node = await DescribeAsync("SSL");
        string store = Path.Combine(node.Directory, "node.pem");
        string first = await IssueAsync(store, "/CN=broker");
        node.Set("ssl.keystore.location", store);
        await StartAsync(node);
        Assert.Equal((first, first), (await ShownAsync(_port), await ShownAsync(_httpPort)));

        string renewed = await IssueAsync(store, "/CN=broker");
        Assert.Equal(first, await ShownAsync(_port));
        (await ReloadAsync(store)).Succeeded();
        await Poll.UntilAsync("the listener shows the new certificate", Patience, async () => await ShownAsync(_port) == renewed);
        Assert.Equal(renewed, await ShownAsync(_httpPort));

        await IssueAsync($"{store}.other", "/CN=other");
        Assert.Contains("has a different subject", (await ReloadAsync($"{store}.other")).Failed().All);
        Assert.Equal(renewed, await ShownAsync(_port));

        Task<ToolResult> ReloadAsync(string path) =>
            AsAliceAsync("configs", "--alter", "--entity-type", "brokers", "--entity-name", "1", "--add-config", $"listener.name.secure.ssl.keystore.location={path}");
    }

    [Fact]
    public async Task Options_of_java_are_applied_or_stop_the_start()
    {
        await using BrokerProcess node = await DescribeAsync("SSL");
        ToolResult refused = await Tool.RunAsync(
            BrokerProcess.Executable(), ["server", "start", node.WriteConfiguration()], null, Variable("KAFKA_JVM_PERFORMANCE_OPTS", "-Dcom.sun.net.ssl.checkRevocation=true"));
        Assert.Contains("-Dcom.sun.net.ssl.checkRevocation is true", refused.Failed().All);

        await StartAsync(node);
        string client = Write(node, "client.properties", "security.protocol=SSL");
        string[] list = ["topics", "--bootstrap-server", Address, "--command-config", client, "--list"];
        (await Tool.RunAsync(BrokerProcess.Executable(), list, null, Variable("JAVA_TOOL_OPTIONS", $"-Djavax.net.ssl.trustStore={files.Stores}/trust.jks"))).Succeeded();

        static Dictionary<string, string> Variable(string name, string value) => new() { [name] = value };
    }

    [Fact]
    public async Task In_ZooKeeper_mode_certificates_and_acls_protect_both_topics_and_znodes()
    {
        await using BrokerProcess node = await DescribeAsync("SSL");
        string zooKeeper = $"127.0.0.1:{Ports.Next()}";
        string configuration = Write(
            node, "zoo.cfg", $"dataDir={node.Directory}/zookeeper", $"secureClientPort={zooKeeper.Split(':')[1]}", "secureClientPortAddress=127.0.0.1",
            $"ssl.keyStore.location={files.Stores}/broker.p12", "ssl.keyStore.password=store-secret", $"ssl.trustStore.location={files.Stores}/trust.jks");
        using Process server = Process.Start(Tool.Describe(BrokerProcess.Executable(), ["zookeeper", "start", configuration], null))!;
        try
        {
            server.BeginOutputReadLine();
            server.BeginErrorReadLine();
            Array.ForEach(["process.roles", "node.id", "controller.quorum.voters", "controller.listener.names", "barnabas.http.listener"], node.Unset);
            string[] settings =
            [
                "broker.id=1", $"listeners=PLAINTEXT://{node.Bootstrap},SECURE://{Address}", "inter.broker.listener.name=SECURE", "ssl.client.auth=required",
                "authorizer.class.name=kafka.security.authorizer.AclAuthorizer", "super.users=User:CN=broker;User:ANONYMOUS", "zookeeper.set.acl=true",
                $"zookeeper.connect={zooKeeper}", "zookeeper.connection.timeout.ms=120000", .. ZooKeeperKeys("broker"),
            ];
            Array.ForEach(settings, setting => node.Set(setting.Split('=')[0], setting.Split('=', 2)[1]));
            await node.StartAsync();

            string[] create = ["topics", "--create", "--topic", "orders"];
            Assert.Contains("Not authorized", (await AsAliceAsync(create)).Failed().All);
            string[] allow = ["acls", "--bootstrap-server", node.Bootstrap, "--add", "--allow-principal", $"User:{Alice}", "--producer", "--topic", "orders"];
            (await Tool.RunAsync(BrokerProcess.Executable(), allow)).Succeeded();
            await Poll.UntilAsync("the ACL lets Alice create her topic", Patience, async () => (await AsAliceAsync(create)).ExitCode == 0);

            Assert.Contains("'x509,'CN=broker", (await ShellAsync("alice", "getAcl", "/brokers/topics/orders")).Succeeded().Out);
            Assert.Contains("Insufficient permission", (await ShellAsync("alice", "delete", "/config/topics/orders")).Failed().All);
            Assert.DoesNotContain("orders", (await ShellAsync(null, "ls", "/brokers/topics")).Failed().All);
        }
        finally
        {
            server.Kill();
            await server.WaitForExitAsync();
        }

        Task<ToolResult> ShellAsync(string? user, params string[] command) => Tool.RunAsync(
            BrokerProcess.Executable(), ["zookeeper", "shell", zooKeeper, "-zk-tls-config-file", Write(node, "shell.properties", ZooKeeperKeys(user)), .. command]);
    }

    private static string Write(BrokerProcess node, string name, params string[] lines)
    {
        string path = Path.Combine(node.Directory, name);
        File.WriteAllLines(path, lines);
        return path;
    }

    private string[] ZooKeeperKeys(string? user) =>
    [
        "zookeeper.ssl.client.enable=true", $"zookeeper.ssl.truststore.location={files.Stores}/trust.jks",
        .. user is null ? (string[])[] : [$"zookeeper.ssl.keystore.location={files.Stores}/{user}.p12", "zookeeper.ssl.keystore.password=store-secret"],
    ];

    private async Task<BrokerProcess> DescribeAsync(string protocol)
    {
        await files.MakeStoresAsync();
        var node = new BrokerProcess(
            BrokerKind.Barnabas,
            null,
            ("listener.security.protocol.map", $"PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:{protocol}"),
            ("ssl.keystore.location", $"{files.Stores}/broker.p12"),
            ("ssl.keystore.password", "store-secret"),
            ("ssl.truststore.location", $"{files.Stores}/trust.jks"),
            ("barnabas.http.listener", $"https://127.0.0.1:{_httpPort}"));
        node.Set("listeners", $"PLAINTEXT://{node.Bootstrap},SECURE://{Address},CONTROLLER://127.0.0.1:{node.ControllerPort}");
        node.Set("advertised.listeners", $"PLAINTEXT://{node.Bootstrap},SECURE://{Address}");
        return node;
    }

    private static async Task StartAsync(BrokerProcess node)
    {
        await node.StartAsync();
        await Poll.UntilAsync("the node has started", Patience, () => node.Log.Contains(" started in ", StringComparison.Ordinal));
    }

    private Task<ToolResult> AsAliceAsync(params string[] command) =>
        Tool.RunAsync(BrokerProcess.Executable(), [.. command, "--bootstrap-server", Address, "--command-config", files.Properties]);

    /// <summary>Writes a new key and its certificate to a file, and returns the thumbprint.</summary>
    private async Task<string> IssueAsync(string path, string subject)
    {
        string[] arguments =
        [
            "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "-", "-subj", subject,
            "-CA", $"{files.Stores}/ca.crt", "-CAkey", $"{files.Stores}/ca.key", "-addext", "basicConstraints=CA:FALSE", "-addext", "subjectAltName=IP:127.0.0.1",
        ];
        string pem = (await Tool.RunAsync("openssl", arguments)).Succeeded().Out;
        await File.WriteAllTextAsync(path, pem);
        return X509Certificate2.CreateFromPem(pem).Thumbprint;
    }

    private async Task<string> ShownAsync(int port)
    {
        using var socket = new TcpClient("127.0.0.1", port);
        await using var stream = new SslStream(socket.GetStream());
        await stream.AuthenticateAsClientAsync(Trusting()).WaitAsync(Patience);
        return stream.RemoteCertificate!.GetCertHashString();
    }

    private SslClientAuthenticationOptions Trusting() => new()
    {
        TargetHost = "127.0.0.1",
        AllowTlsResume = false,
        CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile($"{files.Stores}/ca.crt") },
        },
    };
}
