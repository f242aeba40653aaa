using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Kubernetes.Tests.Rig;

namespace Barnabas.Kubernetes.Tests.Chart;

/// <summary>What the hooks make of changed values, including mistakes and the way back.</summary>
public sealed class HookTests : IAsyncLifetime
{
    private const string Sets = $"/apis/apps/v1/namespaces/{TestCluster.Namespace}/statefulsets";

    private TestCluster? _cluster;

    private TestCluster Cluster => _cluster!;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task One_node_grows_to_three_is_installed_again_and_shrinks_only_with_consent()
    {
        _cluster = await TestCluster.StartAsync("growing");
        (await UpgradeAsync(@"controllers=1,topics[0].name=orders,topics[1].name=dropped,topics[0].config.retention\.ms=86400000")).Succeeded();
        await WriteAsync();
        await ReadAsync();

        (await UpgradeAsync(@"topics[0].name=orders,topics[0].partitions=4,topics[0].config.retention\.ms=172800000")).Succeeded();
        string[] topics = [.. (await ToolAsync("topics --describe")).Split('\n').Where(static line => line.Contains("PartitionCount"))];
        Assert.Equal(4, topics.Length);
        Assert.All(topics, static topic => Assert.Matches(@"ReplicationFactor: 3\s.*min.insync.replicas=2", topic));
        Assert.Contains(topics, static topic => Regex.IsMatch(topic, @"orders.*PartitionCount: 4\s.*retention.ms=172800000"));

        await RefusedAsync("controllers=1", "more replicas than the 1 broker");
        await RefusedAsync("dedicated=true,brokers=3", "cannot change dedicated");
        await RefusedAsync(@"config.log\.retention\.hours=long", "log.retention.hours");

        (await Cluster.HelmAsync("uninstall", "kafka")).Succeeded();
        await Poll.UntilAsync("all nodes have stopped", TestCluster.Bound, () => Cluster.Kubelet.Nodes is []);
        await Cluster.DestroyAsync("persistentvolumeclaims/data-kafka-node-0");
        (await UpgradeAsync("controllers=3")).Succeeded();
        await ToolAsync("topics --alter --topic .* --replication-factor 1 --min-insync-replicas 1");
        (await UpgradeAsync("controllers=1")).Succeeded();

        // Like a removed controller that restarts, and so joins again, just before its pod goes.
        await ScaleAsync(2);
        await ScaleAsync(1);
        await ReadAsync();
        (await Cluster.HelmAsync("test", "kafka")).Succeeded();

        (await Cluster.ConvergeAsync("rollback", "kafka", "--force-conflicts")).Succeeded();
        Assert.All(
            (await ToolAsync("topics --describe")).Split('\n').Where(static line => line.Contains("PartitionCount")),
            static topic => Assert.Contains("ReplicationFactor: 3", topic));
        Assert.All(Cluster.Kubelet.Incidents, static incident => Assert.StartsWith("kafka-prepare", incident));
    }

    [Fact]
    public async Task Rollbacks_refill_a_removed_broker_and_repair_a_failed_upgrade()
    {
        const string Values = "controllers=1,dedicated=true,topics[0].name=orders,topics[0].partitions=12,"
            + $"external.type=LoadBalancer,external.host=kafka-external-{{id}}.{TestCluster.Domain},external.allowPlaintext=true";
        _cluster = await TestCluster.StartAsync("rollbacks");
        (await UpgradeAsync($"{Values},brokers=4")).Succeeded();
        await WriteAsync();

        (await UpgradeAsync($"{Values},brokers=3")).Succeeded();
        Assert.DoesNotContain("kafka-broker-3", await ToolAsync("cluster list-endpoints --include-fenced-brokers"));
        (await Cluster.ConvergeAsync("rollback", "kafka")).Succeeded();
        await Poll.UntilAsync("broker 103 has replicas again", TestCluster.Bound, IsRefilledAsync, 3000);

        // The settings are valid, but no node can start with them.
        int stops = Cluster.Kubelet.Stops.Count;
        (await UpgradeAsync($"{Values},brokers=4,env[0].name=DOTNET_STARTUP_HOOKS,env[0].value=/missing", "--wait", "--timeout=90s")).Failed();
        Assert.NotEmpty(Cluster.Kubelet.Incidents);
        Assert.Equal(stops + 1, Cluster.Kubelet.Stops.Count);
        (await Cluster.ConvergeAsync("rollback", "kafka")).Succeeded();

        const string External = $"kafka-external-100.{TestCluster.Domain}:9094";
        Assert.Contains("kafka-external-103", await ToolAsync("cluster list-endpoints", External));
        await ReadAsync(External);

        async Task<bool> IsRefilledAsync() => Regex.IsMatch(await ToolAsync("topics --describe --topic orders"), @"Isr: [\d,]*103");
    }

    [Fact]
    public async Task Rollback_in_the_middle_of_a_rollout_unregisters_the_added_broker()
    {
        // The gap keeps the first pod of the rollout terminating, with the files of the release that returns.
        const string Values = "topics[0].name=orders,restartGapSeconds=3000";
        _cluster = await TestCluster.StartAsync("undone");
        (await UpgradeAsync(Values)).Succeeded();
        await WriteAsync();

        (await Cluster.HelmAsync("upgrade", "kafka", TestCluster.Chart, "--reuse-values", "--set=brokers=1,podAnnotations.build=second")).Succeeded();
        await Poll.UntilAsync("the broker is registered", TestCluster.Bound, IsRegisteredAsync, 2000);
        (await Cluster.HelmAsync("rollback", "kafka")).Succeeded();
        await Cluster.DestroyAsync("pods/kafka-node-2");

        await Poll.UntilAsync("the broker is unregistered", TestCluster.Bound, async () => !await IsRegisteredAsync(), 10_000);
        await ReadAsync();

        async Task<bool> IsRegisteredAsync() => (await ToolAsync("cluster list-endpoints --include-fenced-brokers")).Contains("kafka-broker-0");
    }

    [Fact]
    public async Task Moved_retention_survives_a_restarted_container_and_rollbacks()
    {
        const string Quick = "topics[0].name=orders,topics[0].partitions=1,"
            + @"config.log\.retention\.check\.interval\.ms=500,config.log\.initial\.task\.delay\.ms=0";
        const string InDefaults = $@"{Quick},config.log\.retention\.ms=86400000";
        const string InTopic = $@"{Quick},config.log\.retention\.ms=1000,topics[0].config.retention\.ms=172800000";
        _cluster = await TestCluster.StartAsync("retention");
        (await UpgradeAsync(InDefaults)).Succeeded();
        await WriteAsync();

        // The gap halts the rollout at its first pod. Another pod's container then restarts with the new files.
        (await UpgradeAsync($"{InDefaults},restartGapSeconds=3000")).Succeeded();
        await UntilMountedAsync("kafka-node-2", "3000");
        (await Cluster.HelmAsync("upgrade", "kafka", TestCluster.Chart, "--reuse-values", $"--set={InTopic}")).Succeeded();
        await UntilMountedAsync("kafka-node-0", "172800000");
        await PodOf("kafka-node-0").SignalAsync(Signal.SendTerminate);
        await Poll.UntilAsync("the container has ended", TestCluster.Bound, () => !Cluster.Kubelet.Incidents.IsEmpty);
        await Poll.UntilAsync("it is ready again", TestCluster.Bound, () => PodOf("kafka-node-0").IsReady);
        (await Cluster.HelmAsync("rollback", "kafka", "1")).Succeeded();
        await Cluster.DestroyAsync("pods/kafka-node-2");
        await RequireRecordsAsync(await UpgradeAsync(InDefaults));

        await RequireRecordsAsync(await UpgradeAsync(InTopic));
        await RequireRecordsAsync(await Cluster.ConvergeAsync("rollback", "kafka"));

        (await UpgradeAsync($@"{InDefaults},topics[0].config.retention\.ms=1000")).Succeeded();
        await Poll.UntilAsync("no pod pauses retention", TestCluster.Bound, async () => await CountCopiesAsync() == 0, 1000);

        Pod PodOf(string name) => Cluster.Kubelet.Nodes.Single(pod => pod.Name == name);

        Task UntilMountedAsync(string pod, string words) => Poll.UntilAsync(
            $"{pod} has mounted the release",
            TestCluster.Bound,
            async () => (await PodOf(pod).ExecuteAsync("cat", "/etc/barnabas/release/release.json")).Out.Contains(words),
            500);

        async Task RequireRecordsAsync(ToolResult change)
        {
            change.Succeeded();
            await ReadAsync();
            Assert.Equal(3, await CountCopiesAsync());
        }

        async Task<int> CountCopiesAsync()
        {
            const string FirstSegment = "/var/lib/kafka/data/logs/orders-0/00000000000000000000.log";
            ToolResult[] tests = await Task.WhenAll(Cluster.Kubelet.Nodes.Select(static pod => pod.ExecuteAsync("test", "-f", FirstSegment)));
            return tests.Count(static test => test.ExitCode == 0);
        }
    }

    [Fact]
    public async Task Mirror_copies_another_release_and_its_pod_runs_the_other_commands()
    {
        const string Old = $"old.{TestCluster.Domain}:9092";
        _cluster = await TestCluster.StartAsync("mirror");
        (await Cluster.HelmAsync("install", "old", TestCluster.Chart, "--wait", "--set=image.repository=barnabas,controllers=1,topics[0].name=orders")).Succeeded();
        await WriteAsync(Old);
        await Cluster.SetSecretAsync("old-cluster", new() { ["source.properties"] = $"bootstrap.servers={Old}" });

        (await UpgradeAsync("controllers=1,mirror.topics=.*,mirror.secret=old-cluster", "--wait")).Succeeded();

        await Poll.UntilAsync("the copy exists", TestCluster.Bound, async () => (await ToolAsync("topics --list")).Contains("orders"), 2000);
        await ReadAsync();
        Pod mirror = Cluster.Kubelet.Nodes.Single(static pod => pod.Name.StartsWith("kafka-mirror-", StringComparison.Ordinal));
        string finish = "mirror finish --bootstrap-server kafka:9092 --source /etc/barnabas/mirror/source.properties --topics .* --execute";
        (await mirror.ExecuteAsync(["/opt/kafka/libs/barnabas", .. finish.Split(' ')])).Succeeded();
        await WriteAsync();
    }

    [Fact]
    public async Task Removed_voter_returns_and_the_manuals_steps_enlarge_volumes_and_turn_logins_on()
    {
        const string Status = "metadata-quorum describe --status";
        _cluster = await TestCluster.StartAsync("manual");
        (await UpgradeAsync("controllers=3")).Succeeded();
        HashSet<Pod> before = [.. Cluster.Kubelet.Nodes];

        // As an abandoned upgrade leaves it.
        string directory = Regex.Match(await ToolAsync(Status), "\"id\": 2, \"directoryId\": \"(.{22})").Groups[1].Value;
        await ToolAsync($"metadata-quorum remove-controller --controller-id 2 --controller-directory-id {directory}");
        foreach (string set in (string[])["kafka-node", "kafka-broker"])
        {
            await Cluster.Api.SendAsync(HttpMethod.Delete, $"{Sets}/{set}", new { propagationPolicy = "Orphan" });
        }

        await Poll.UntilAsync("the sets are gone", TestCluster.Bound, async () => await Cluster.Api.ListAsync(Sets) is [], 500);
        Assert.DoesNotMatch($"CurrentVoters:.*{directory}", await ToolAsync(Status));
        (await UpgradeAsync("storage.size=200Gi")).Succeeded();
        Assert.Matches($"CurrentVoters:.*{directory}", await ToolAsync(Status));
        Assert.True(before.SetEquals(Cluster.Kubelet.Nodes));

        await Cluster.SetSecretAsync("users", new() { ["node"] = "quote\" and \\ ä\n" });
        await RefusedAsync("storage.size=200Gi,auth.secret=users", "cannot change auth");
        (await Cluster.HelmAsync("uninstall", "kafka")).Succeeded();
        await Poll.UntilAsync("all nodes have stopped", TestCluster.Bound, () => Cluster.Kubelet.Nodes is []);
        (await UpgradeAsync("storage.size=200Gi,auth.secret=users", "--wait")).Succeeded();
        (await Cluster.HelmAsync("test", "kafka")).Succeeded();
    }

    private Task<ToolResult> UpgradeAsync(string values, params string[] flags) => Cluster.ConvergeAsync(
        ["upgrade", "--install", "kafka", TestCluster.Chart, $"--set=image.repository=barnabas,restartGapSeconds=5,{values}", .. flags]);

    private async Task ScaleAsync(int replicas)
    {
        Assert.NotNull(await Cluster.Api.SendAsync(HttpMethod.Patch, $"{Sets}/kafka-node/scale", new { spec = new { replicas } }));
        await Poll.UntilAsync(
            $"there are {replicas} nodes, all ready",
            TestCluster.Bound,
            () => Cluster.Kubelet.Nodes is var nodes && nodes.Length == replicas && nodes.All(static pod => pod.IsReady));
    }

    private async Task RefusedAsync(string values, string words)
    {
        HashSet<Pod> before = [.. Cluster.Kubelet.Nodes];
        (await UpgradeAsync(values)).Failed();
        Assert.Contains(words, await File.ReadAllTextAsync(Directory.GetFiles(Cluster.Kubelet.Logs, "*-prepare-*").Max()!));
        Assert.True(before.SetEquals(Cluster.Kubelet.Nodes));
    }

    /// <summary>In a transaction, and read by a group, so that both internal topics exist.</summary>
    private Task<string> WriteAsync(string? server = null) =>
        ToolAsync("producer-perf-test --topic orders --num-records 100 --record-size 10 --throughput -1 --transactional-id writer", server);

    private async Task ReadAsync(string? server = null)
    {
        string records = await ToolAsync("console-consumer --topic orders --from-beginning --max-messages 100 --timeout-ms 60000", server);
        Assert.Equal(100, records.Count(static letter => letter == '\n'));
    }

    private async Task<string> ToolAsync(string command, string? server = null)
    {
        var pod = JsonNode.Parse("""{ "metadata": { "name": "tool", "uid": "tool" }, "spec": { "securityContext": {}, "containers": [{}] } }""")!;
        Container container = await PodContainer.CreateAsync(Cluster.Kubelet, pod, Cluster.Network, new PodVolumes(Cluster.Kubelet, pod));
        string[] words = ["/opt/kafka/libs/barnabas", .. command.Split(' '), "--bootstrap-server", server ?? $"kafka.{TestCluster.Domain}:9092"];
        return (await Programs.RunAsync(container.Enter(words))).Succeeded().Out;
    }
}
