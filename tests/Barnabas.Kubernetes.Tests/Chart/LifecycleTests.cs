using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Kubernetes.Tests.Rig;
using Barnabas.Testing.Security;

namespace Barnabas.Kubernetes.Tests.Chart;

/// <summary>The life of a release on a real control plane, under Apache Kafka's producer and judged by its tools.</summary>
public sealed class LifecycleTests : IAsyncLifetime
{
    private static readonly string Orders = $"topics[0].name=orders,topics[0].partitions={VerifiedLoad.Partitions}";

    private readonly TestAuthority _authority = new();
    private readonly List<string> _values = ["--set=image.repository=barnabas"];
    private TestCluster? _cluster;

    private TestCluster Cluster => _cluster!;

    private Kubelet Kubelet => Cluster.Kubelet;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task Secured_cluster_is_upgraded_resized_renewed_and_loses_a_volume()
    {
        await StartAsync("secured");
        await IssueAsync(_authority, _authority);
        await Cluster.SetSecretAsync("users", new() { ["node"] = "node-secret", ["admin"] = "admin-secret", ["shop"] = "shop-secret" });
        await InstallAsync($"tls.secret=tls,auth.secret=users,auth.superUsers={{admin}},{Orders},"
            + "acls[0].user=shop,acls[0].topic=orders,acls[0].operations={Read,Write},"
            + "acls[1].user=shop,acls[1].group=audit,acls[1].operations={Read}");
        var successor = new TestAuthority("CN=successor");
        string trust = Path.Combine(Cluster.Root, "trust.pem");
        await File.WriteAllLinesAsync(trust, [_authority.Certificate.ExportCertificatePem(), successor.Certificate.ExportCertificatePem()]);
        ApacheClients admin = ClientsOf("admin", trust);
        await using var load = await VerifiedLoad.StartAsync(Cluster, ClientsOf("shop", trust));

        await RollAsync("image.tag=next");
        await load.CheckAsync("upgrade", VerifiedLoad.Handover);

        await ResizeAsync("controllers=5", [0, 1, 2, 3, 4], []);
        await ResizeAsync("controllers=3", [0, 1, 2], []);
        await ResizeAsync("brokers=2", [0, 1, 2], [100, 101]);
        await ResizeAsync("brokers=0", [0, 1, 2], []);

        // With a new authority, the pod that is replaced below is reached only if the nodes' own connections were renewed too.
        HashSet<Pod> before = [.. Kubelet.Nodes];
        await IssueAsync(_authority, _authority, successor);
        await IssueAsync(successor, _authority, successor);
        await IssueAsync(successor, successor);
        Assert.True(before.SetEquals(Kubelet.Nodes));
        await load.CheckAsync("renewal", VerifiedLoad.Handover);

        await LoseFirstVolumeAsync(admin);
        await admin.UntilSpreadOverAsync(0, 1, 2);
        await load.CheckAsync("lost volume", VerifiedLoad.Failover);

        // So that the final read gets some partitions from the new volume.
        await admin.RunAsync("leader-election", "--election-type preferred --all-topic-partitions");
        await load.VerifyAsync();

        async Task ResizeAsync(string values, int[] voters, int[] brokers)
        {
            await UpgradeAsync(values);
            Assert.Equal(voters, (await admin.VotersAsync()).Keys);
            await UntilReadyAsync(voters.Length + brokers.Length);
            await admin.UntilSpreadOverAsync([.. voters, .. brokers]);
            await load.CheckAsync(values, VerifiedLoad.Handover);
        }
    }

    [Fact]
    public async Task Both_sets_restart_in_turn_and_empty_controllers_found_no_second_cluster()
    {
        await StartAsync("mixed");
        await InstallAsync($"brokers=1,{Orders}");
        await using (var load = await VerifiedLoad.StartAsync(Cluster, new ApacheClients(Cluster)))
        {
            await RollAsync(@"config.log\.retention\.hours=72");
            await load.CheckAsync("upgrade of both sets", VerifiedLoad.Handover);
            await load.VerifyAsync();
        }

        Pod[] before = Kubelet.Nodes;
        await Task.WhenAll(Enumerable.Range(0, 3).Select(LoseVolumeAsync));
        await Poll.UntilAsync("the new controllers say why they wait", TestCluster.Bound, () => Kubelet.Nodes.Except(before)
            .Count(static pod => File.Exists(pod.LogFile) && File.ReadAllText(pod.LogFile).Contains("no controller has data")) == 3);
        Assert.DoesNotContain(Kubelet.Nodes.Except(before), static pod => pod.IsReady);
    }

    [Theory]
    [InlineData("controllers=1", 1)]
    [InlineData("controllers=5,dedicated=true,brokers=1,external.type=NodePort,external.host=kafka.test,external.allowPlaintext=true", 5)]
    public async Task Other_sizes_serve_the_console_and_the_registry_and_change_to_three_controllers(string values, int controllers)
    {
        await StartAsync($"controllers-{controllers}");
        await InstallAsync($"{values},registry.open=true,restartGapSeconds=0,{Orders}");
        var clients = new ApacheClients(Cluster);
        Assert.Equal(controllers, (await clients.VotersAsync()).Count);
        Pod broker = Kubelet.Nodes.MinBy(static pod => pod.Name)!;
        Assert.Equal("[]", await Kubelet.Http.GetStringAsync($"http://{broker.Address}:9080/subjects"));
        using HttpClient forwarded = ControlPlane.HttpIn(broker.Network!);
        Assert.Contains("orders", await forwarded.GetStringAsync("http://127.0.0.1:9080/api/topics"));
        using HttpResponseMessage withoutLogin = await Kubelet.Http.GetAsync($"http://{broker.Address}:9080/api/topics");
        Assert.Equal(HttpStatusCode.Forbidden, withoutLogin.StatusCode);

        await UpgradeAsync("controllers=3");
        Assert.Equal([0, 1, 2], (await clients.VotersAsync()).Keys);
        (await Cluster.HelmAsync("test", "kafka")).Succeeded();

        (await Cluster.HelmAsync("uninstall", "kafka")).Succeeded();
        await UntilReadyAsync(0);
        Assert.Empty(Kubelet.Incidents);
    }

    private async Task StartAsync(string name)
    {
        Storm.Require();
        ApacheKafka.Require(ApacheClients.Version);
        _cluster = await TestCluster.StartAsync(name);

        // Shows that the namespace really enforces the standard.
        var careless = new { metadata = new { name = "careless" }, spec = new { containers = new[] { new { name = "a", image = "a" } } } };
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => Cluster.Api.SendAsync(HttpMethod.Post, ControlPlane.PathOf("pods"), careless));
        Assert.Contains("violates PodSecurity", refusal.Message);
    }

    private async Task InstallAsync(string values)
    {
        await UpgradeAsync(values);
        (await Cluster.HelmAsync("test", "kafka")).Succeeded();
    }

    private async Task UpgradeAsync(string values)
    {
        _values.Add($"--set={values}");
        (await Cluster.ConvergeAsync(["upgrade", "--install", "kafka", TestCluster.Chart, "--timeout=10m", .. _values])).Succeeded();
    }

    /// <summary>Expects every node to be stopped once, while all others are ready.</summary>
    private async Task RollAsync(string values)
    {
        string[] names = [.. Kubelet.Nodes.Select(static pod => pod.Name).Order()];
        await UpgradeAsync(values);
        Assert.Equal(names.Select(name => (name, names.Length - 1)), Kubelet.Stops.Order());
    }

    private Task UntilReadyAsync(int count) => Poll.UntilAsync(
        $"there are {count} nodes, all ready",
        TestCluster.Bound,
        () => Kubelet.Nodes is var nodes && nodes.Length == count && nodes.All(static pod => pod.IsReady));

    private async Task LoseFirstVolumeAsync(ApacheClients admin)
    {
        SortedDictionary<int, string> before = await admin.VotersAsync();
        await LoseVolumeAsync(0);
        await UntilReadyAsync(3);

        SortedDictionary<int, string> after = await admin.VotersAsync();
        Assert.NotEqual(before[0], after[0]);
        Assert.Equal(before.Skip(1), after.Skip(1));
    }

    private async Task LoseVolumeAsync(int ordinal)
    {
        Pod lost = Kubelet.Nodes.Single(pod => pod.Name == $"kafka-node-{ordinal}");
        await Cluster.DestroyAsync($"persistentvolumeclaims/data-{lost.Name}");
        await Cluster.DestroyAsync($"pods/{lost.Name}");
        await lost.Running.WaitAsync(TestCluster.Bound);
    }

    private ApacheClients ClientsOf(string user, string trust) => new(
        Cluster,
        "security.protocol=SASL_SSL",
        "ssl.truststore.type=PEM",
        $"ssl.truststore.location={trust}",
        "sasl.mechanism=SCRAM-SHA-512",
        $"sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"{user}\" password=\"{user}-secret\";");

    /// <summary>Puts a new certificate into the Secret, and waits until every port of every node shows it.</summary>
    private async Task IssueAsync(TestAuthority issuer, params TestAuthority[] trusted)
    {
        X509Certificate2 issued = issuer.Issue("kafka", $"*.kafka-pods.{TestCluster.Domain}", $"kafka.{TestCluster.Domain}");
        await Cluster.SetSecretAsync("tls", MountedSecret.FilesOf(issued, [.. trusted.Select(static one => one.Certificate)]));
        foreach (Pod pod in Kubelet.Nodes)
        {
            foreach (int port in (int[])[9091, 9092, 9093, 9080])
            {
                await Poll.UntilAsync($"{pod.Name}:{port} shows the new certificate", TestCluster.Bound, () => ShowsAsync(pod, port), 1000);
            }
        }

        async Task<bool> ShowsAsync(Pod pod, int port)
        {
            using TcpClient client = Cluster.Network.NewClient();
            await client.ConnectAsync(IPAddress.Parse(pod.Address), port);
            await using var tls = new SslStream(client.GetStream(), false, static (_, shown, _, _) => shown is not null);
            await tls.AuthenticateAsClientAsync(pod.Address);
            return issued.Equals(tls.RemoteCertificate);
        }
    }
}
