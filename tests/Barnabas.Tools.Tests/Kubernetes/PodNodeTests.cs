using System.Text.Json;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Monitoring;
using Barnabas.Cli.Kubernetes;
using Barnabas.Metadata.Images;
using Barnabas.Testing.Security;
using Barnabas.Testing.Time;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Tests.Kubernetes;

public sealed class PodNodeTests : IDisposable
{
    internal static readonly Release Three = Release.Parse("""
        { "name": "kafka", "namespace": "shop", "clusterDomain": "invalid", "clusterId": "tUhPDcXgTYqq51kyxS8Cjg",
          "controllers": 3, "config": { "log.retention.bytes": 10737418240, "auto.create.topics.enable": false } }
        """);

    private readonly TemporaryDirectory _root = new();

    private PodFiles Files => new(_root.Path);

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData("kafka-node-2", false, 2, "CLIENT,INTERNAL,EXTERNAL,CONTROLLER")]
    [InlineData("kafka-node-2", true, 2, "CONTROLLER")]
    [InlineData("kafka-broker-1", true, 101, "CLIENT,INTERNAL,EXTERNAL")]
    public void Pod_name_gives_a_valid_configuration(string pod, bool dedicated, int id, string listeners)
    {
        Write($"{_root.Path}/etc/barnabas/users/node", "a\"b\\c\n");
        var external = new ExternalAccess("NodePort", "k{id}.invalid", 31000);
        var properties = Open(Three with { Dedicated = dedicated, Brokers = 3, Auth = true, External = external }, pod).Properties;
        var node = BrokerConfiguration.Parse(properties);
        Assert.Equal(id, node.NodeId);
        Assert.Equal(listeners.Split(','), node.Listeners.Select(static listener => listener.Name));
        Assert.Equal(node.IsBroker, properties["advertised.listeners"].Contains($"EXTERNAL://k{id}.invalid:{31000 + id}"));
        Assert.Equal("10737418240", properties["log.retention.bytes"]);
        Assert.Equal("2", properties["min.insync.replicas"]);
    }

    [Fact]
    public void Identity_provider_adds_tokens_to_the_clients_listener_only()
    {
        Write($"{_root.Path}/etc/barnabas/users/node", "secret");
        Write(Files.ReleaseFile, """
            { "name": "kafka", "namespace": "shop", "clusterDomain": "invalid", "clusterId": "tUhPDcXgTYqq51kyxS8Cjg", "controllers": 3, "auth": true,
              "oidc": { "audience": "kafka", "clientId": "console", "issuer": "https://login.invalid", "jwksUrl": "https://login.invalid/keys",
                        "publicUrl": "https://console.invalid", "scopes": ["a", "b"], "userClaim": "oid" } }
            """);
        Dictionary<string, string> variables = new() { ["POD_NAME"] = "kafka-node-0", ["POD_OIDC_SECRET"] = "registered\n" };
        Directory.CreateDirectory(Path.GetDirectoryName(Files.StopClaim)!);

        var properties = new PodNode(Files, name => variables.GetValueOrDefault(name), TimeProvider.System).Properties;

        var node = BrokerConfiguration.Parse(properties);
        Assert.Empty(node.UnknownKeys);
        Assert.Equal("SCRAM-SHA-512,OAUTHBEARER", node.OfListener("CLIENT").Text("sasl.enabled.mechanisms"));
        Assert.Equal("PLAIN", node.OfListener("INTERNAL").Text("sasl.enabled.mechanisms"));
        Assert.Equal("oid", node.OfListener("CLIENT").Text("sasl.oauthbearer.sub.claim.name"));
        Assert.Equal("a,b", properties["barnabas.console.oidc.scopes"]);
        Assert.Equal("registered", properties["barnabas.console.oidc.client.secret"]);
    }

    [Theory]
    [InlineData("authorizer.class.name", "org.example.Guard", true, "cannot load Java classes")]
    [InlineData("listener.name.client.sasl.enabled.mechanisms", "PLAIN", false, "has no users")]
    [InlineData("listener.name.client.sasl.enabled.mechanisms", "PLAIN", true, null)]
    [InlineData("barnabas.http.listener", "https://:9080", false, "has no certificate")]
    [InlineData("num.partitions", "3", false, null)]
    public async Task Hook_runs_the_checks_of_a_start_for_which_it_has_the_files(string key, string value, bool hasExtras, string? words)
    {
        Write($"{_root.Path}/etc/barnabas/users/node", "secret");
        Release next = Three with { Auth = true, HasExtras = hasExtras, Config = new() { [key] = JsonElement.Parse($"\"{value}\"") } };

        string? error = await PodProperties.FindErrorAsync(next, Files);

        Assert.Equal(words is null, error is null);
        Assert.Contains(words ?? "", error ?? "");
    }

    [Fact]
    public async Task Hook_accepts_a_release_with_TLS_logins_and_an_identity_provider()
    {
        var authority = new TestAuthority();
        using var certificate = authority.Issue("kafka", "*.kafka-nodes.shop.svc.invalid");
        Write($"{_root.Path}/etc/barnabas/users/node", "secret");
        Write(Files.Key, TestAuthority.PemOf(certificate));
        Write(Files.Certificate, certificate.ExportCertificatePem());
        Write(Files.Authority, authority.Certificate.ExportCertificatePem());
        var next = Release.Parse("""
            { "name": "kafka", "namespace": "shop", "clusterDomain": "invalid", "clusterId": "tUhPDcXgTYqq51kyxS8Cjg", "controllers": 3,
              "auth": true, "tls": true, "dedicated": true, "brokers": 3,
              "oidc": { "audience": "kafka", "clientId": "console", "issuer": "https://127.0.0.1:1", "jwksUrl": "https://127.0.0.1:1/keys",
                        "publicUrl": "https://console.invalid", "scopes": [], "userClaim": "sub" } }
            """);

        Assert.Null(await PodProperties.FindErrorAsync(next, Files));
        File.Delete(Files.Key);
        Assert.Contains("ssl.key.location", await PodProperties.FindErrorAsync(next, Files));
    }

    /// <summary>The chart relies on this when it leaves the pods running.</summary>
    [Fact]
    public void Sizes_above_three_change_no_setting() =>
        Assert.Equal(Open(Three).Properties, Open(Three with { Controllers = 5, Brokers = 7 }).Properties);

    [Theory]
    [InlineData("a", "a", false)]
    [InlineData("a", "b", true)]
    [InlineData("b", "a", true)]
    public void Rollout_lasts_until_both_the_pod_and_its_settings_are_of_the_release(string ofPod, string ofSettings, bool isRollingOut)
    {
        Release wanted = Three with { Controllers = 1, Revision = "a" };
        PodNode node = Open(wanted with { Revision = ofSettings }, revision: ofPod);

        PodStatus[] pods = [JsonSerializer.Deserialize(node.Status(null), Release.Json.Default.PodStatus)!];

        Assert.Equal(isRollingOut, Rollout.MayHaveOldDefaults(wanted, pods));
        Assert.Equal(isRollingOut, Rollout.WhyUnfinished(wanted, pods) is not null);
        Assert.Equal(ofSettings != "a", Rollout.WhyUnfinished(wanted, pods)?.Contains("restarts by itself") == true);
    }

    [Fact]
    public void Node_with_the_settings_of_another_release_restarts_in_its_turn()
    {
        PodStatus own = new(1) { ClaimsStop = true };
        PodStatus other = new(2) { UptimeMs = 1000 };
        Assert.Equal(StopStep.Claim, Next(own with { ClaimsStop = false }, other));
        Assert.Equal(StopStep.Stop, Next(own, other));
        Assert.Equal(StopStep.Claim, Next(own, other with { ClaimsStop = true }));
        Assert.Equal(StopStep.Withdraw, Next(own, other with { Id = 0, ClaimsStop = true }));
        Assert.Equal(StopStep.Withdraw, Next(own, other with { IsTerminating = true }));
        Assert.Equal(StopStep.Withdraw, Next(own, other with { Error = "down" }));
        Assert.Equal(StopStep.Withdraw, Next(own, other with { UptimeMs = 999 }));
        Assert.Equal(StopStep.Stop, Next(own with { Error = "behind" }, other with { Error = "behind" }));

        static StopStep Next(PodStatus own, PodStatus other) => ForeignSettings.Next(own, [other], gapMs: 1000);
    }

    [Fact]
    public void Unready_nodes_with_the_settings_of_another_release_do_not_restart_together()
    {
        PodStatus own = new(1) { Error = "starting", ClaimsStop = true };
        PodStatus other = own with { Id = 0 };
        Assert.Equal(StopStep.Claim, Next(own with { ClaimsStop = false }, other with { ClaimsStop = false }));
        Assert.Equal(StopStep.Withdraw, Next(own, other));
        Assert.Equal(StopStep.Claim, Next(other, own));
        Assert.Equal(StopStep.Stop, Next(other, own with { ClaimsStop = false }));

        // A terminating pod keeps its claim while it waits for this node.
        Assert.Equal(StopStep.Stop, Next(own, other with { Error = null, IsTerminating = true }));

        static StopStep Next(PodStatus own, PodStatus other) => ForeignSettings.Next(own, [other], gapMs: 1000);
    }

    [Theory]
    [InlineData("", 1_048_592, null)]
    [InlineData("", 1_048_591, "needs 1048592 bytes")]
    [InlineData("second", 2_000_000, "Run it again")]
    public void Recovery_is_refused_if_the_log_grows_while_the_command_runs_or_the_volume_is_full(string appended, long free, string? refusal)
    {
        string segment = $"{Files.Data}/__cluster_metadata-0/00000000000000000000.log";
        Open(Three);
        Write($"{Files.Data}/meta.properties", "");
        Write(segment, "first");
        Write($"{Files.Data}/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint", "old");
        var recovery = new PodRecovery(Files);
        recovery.CopyTo($"{_root.Path}/copy", "kafka-node-0");
        File.AppendAllText(segment, appended);

        Exception? failure = Record.Exception(() => recovery.WriteRequest("end", free));

        Assert.Equal(refusal is null, recovery.IsRequested);
        if (refusal is not null)
        {
            Assert.Contains(refusal, Assert.IsType<ToolException>(failure).Message);
        }
    }

    [Fact]
    public void Wrong_name_and_missing_password_are_explained()
    {
        Assert.Contains("kafka-node-N", Assert.Throws<BrokerStartException>(() => Open(Three, "other-0")).Message);
        Assert.Contains("the key 'node'", Assert.Throws<BrokerStartException>(() => Open(Three with { Auth = true })).Message);
    }

    [Fact]
    public async Task Interrupted_formatting_is_repeated_but_data_is_never_formatted()
    {
        string meta = $"{Files.Data}/meta.properties";
        await StartAsync(hasData: false);
        string first = File.ReadAllText(meta);
        await StartAsync(hasData: true);
        Assert.Equal(first, File.ReadAllText(meta));

        File.Delete(meta);
        await StartAsync(hasData: false);
        Assert.NotEqual(first, File.ReadAllText(meta));

        File.Delete(meta);
        Write($"{Files.Data}/__cluster_metadata-0/00000000000000000000.log", "records");
        await StartAsync(hasData: true);
        Assert.False(File.Exists(meta));

        async Task StartAsync(bool hasData)
        {
            PodNode pod = Open(Three with { Controllers = 1 });
            Assert.Equal(hasData, pod.Status(null).Contains("\"hasData\":true"));
            await pod.PrepareAsync(new BrokerOptions { Configuration = BrokerConfiguration.Parse(pod.Properties) }, CancellationToken.None);
            Assert.Contains("\"hasData\":true", pod.Status(null));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Volume_without_the_file_of_its_founding_has_that_of_its_metadata(bool isFoundedByPod)
    {
        var options = new BrokerOptions
        {
            Configuration = BrokerConfiguration.Parse(new Dictionary<string, string>
            {
                ["node.id"] = "0",
                ["process.roles"] = "controller",
                ["listeners"] = "CONTROLLER://127.0.0.1:0",
                ["controller.listener.names"] = "CONTROLLER",
                ["controller.quorum.bootstrap.servers"] = "127.0.0.1:1",
                ["log.dirs"] = Files.Data,
            }),
        };
        Release one = Three with { Controllers = 1 };
        PodNode founder = Open(one);
        await founder.PrepareAsync(options, CancellationToken.None);
        Assert.True(FoundingOf(founder) > 0);
        if (!isFoundedByPod)
        {
            File.Delete($"{Files.Data}/bootstrap.checkpoint");
        }

        // As 0.4.0 formats it.
        File.Delete($"{Files.Data}/.founding");
        Assert.Null(FoundingOf(Open(one)));
        await using (KafkaBroker node = await KafkaBroker.StartAsync(options))
        {
            await Wait.UntilAsync(() => Task.FromResult(!node.Image.IsEmpty));
        }

        Assert.Equal(isFoundedByPod ? FoundingOf(founder) : 0, FoundingOf(Open(one)));

        static long? FoundingOf(PodNode pod) => JsonSerializer.Deserialize(pod.Status(null), Release.Json.Default.PodStatus)!.Founding;
    }

    [Fact]
    public void Every_mounted_volume_is_a_log_directory()
    {
        Directory.CreateDirectory($"{_root.Path}/var/lib/kafka/data-1");

        Assert.Equal($"{Files.Data},{_root.Path}/var/lib/kafka/data-1/logs", Open(Three with { Volumes = 3 }).Properties["log.dirs"]);
    }

    [Fact]
    public void Broker_is_behind_only_for_an_established_replica_with_a_leader()
    {
        PartitionRegistration behind = new() { Replicas = [0, 1], Directories = [], Isr = [0], Leader = 0, LeaderEpoch = 0, PartitionEpoch = 0 };
        PartitionRegistration[] others =
        [
            behind with { Isr = [0, 1] }, behind with { Leader = -1 }, behind with { AddingReplicas = [1] }, behind with { Replicas = [0] },
        ];
        Assert.Null(CatchUp.OfReplicas(others, 1));
        Assert.Contains("1 of its partitions", CatchUp.OfReplicas([.. others, behind], 1));
    }

    [Fact]
    public void Limit_of_the_shutdown_counts_from_the_signal()
    {
        var time = new ManualTime();
        int exits = 0;
        using var stop = new CancellationTokenSource();
        using var limit = new ShutdownLimit(time, () => exits++, stop.Token);
        time.Advance(ShutdownLimit.Limit);
        stop.Cancel();
        Assert.Equal(0, exits);
        time.Advance(ShutdownLimit.Limit);
        Assert.Equal(1, exits);
    }

    private static void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private PodNode Open(Release release, string pod = "kafka-node-0", string? revision = null)
    {
        Write(Files.ReleaseFile, JsonSerializer.Serialize(release, Release.Json.Default.Release));
        Write(Files.StopClaim, "");
        Dictionary<string, string?> variables = new() { ["POD_NAME"] = pod, ["POD_REVISION"] = revision };
        var node = new PodNode(Files, variables.GetValueOrDefault, TimeProvider.System);
        Assert.False(File.Exists(Files.StopClaim));
        return node;
    }
}
