using System.Globalization;
using Barnabas.Kubernetes.Tests.Rig;

namespace Barnabas.Kubernetes.Tests.Chart;

/// <summary>Failures in the middle of a change.</summary>
public sealed class FailureTests : IAsyncLifetime
{
    private static readonly string Orders = $"topics[0].name=orders,topics[0].partitions={VerifiedLoad.Partitions}";

    private TestCluster? _cluster;

    private TestCluster Cluster => _cluster!;

    private Kubelet Kubelet => Cluster.Kubelet;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task Records_survive_a_disturbed_drain_and_a_lost_volume_beside_a_frozen_node()
    {
        string values = $"{Orders},storage.volumes=2";
        ApacheClients clients = await InstallAsync("disturbed", $"{values},topics[1].name=wide,topics[1].partitions=60,brokers=1");
        await using var load = await VerifiedLoad.StartAsync(Cluster, clients);
        Assert.Contains("orders-", (await PodOf("node-0").ExecuteAsync("ls", "/var/lib/kafka/data-1/logs")).Succeeded().Out);

        Task<ToolResult> shrinking = UpgradeAsync(values);
        await Cluster.DestroyAsync($"pods/{await HookThatLogsAsync("prepare", "moves from")}");
        (await shrinking).Failed();
        await PodOf("broker-0").SignalAsync(Signal.SendStop);
        (await UpgradeAsync(values)).Succeeded();
        await Cluster.DestroyAsync("pods/kafka-broker-0");
        await clients.UntilSpreadOverAsync(0, 1, 2);

        Pod lost = PodOf("node-0");
        await PodOf("node-1").SignalAsync(Signal.SendStop);
        await Cluster.DestroyAsync("persistentvolumeclaims/data-kafka-node-0");
        await Cluster.DestroyAsync("pods/kafka-node-0");
        await lost.Running.WaitAsync(TestCluster.Bound);
        await Poll.UntilAsync("node 0 joins", TestCluster.Bound, () => Kubelet.Nodes.Any(
            static pod => pod.Name == "kafka-node-0" && File.Exists(pod.LogFile) && File.ReadAllText(pod.LogFile).Contains("it joins")));
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => EvictAsync("kafka-node-2"));
        Assert.Contains("disruption budget", refusal.Message);
        await PodOf("node-1").SignalAsync(Signal.SendContinue);
        await UntilReadyAsync(3);
        await clients.UntilSpreadOverAsync(0, 1, 2);

        Pod evicted = PodOf("node-2");
        await EvictAsync(evicted.Name);
        await evicted.Running.WaitAsync(TestCluster.Bound);
        Assert.Equal((evicted.Name, 2), Kubelet.Stops.Last());
        await load.VerifyAsync();
    }

    [Fact]
    public async Task Nodes_that_leave_with_votes_and_replicas_neither_halt_the_rollout_nor_take_the_quorum()
    {
        string values = $@"{Orders},config.default\.replication\.factor=2,config.offsets\.topic\.replication\.factor=2";
        ApacheClients clients = await InstallAsync("departed", $"{values},brokers=1");

        // Without the first hook, the cluster is as if the removed nodes had restarted after it.
        string chart = $"{Cluster.Root}/chart";
        (await Programs.RunAsync("cp", "--recursive", TestCluster.Chart, chart)).Succeeded();
        (await Programs.RunAsync("sed", "--in-place", "s/pre-upgrade,//", $"{chart}/templates/hooks.yaml")).Succeeded();
        (await UpgradeAsync($"{values},brokers=1,controllers=1", chart)).Succeeded();

        Assert.Equal([0], (await clients.VotersAsync()).Keys);
        await clients.UntilSpreadOverAsync(0, 100);
        Assert.Empty(Kubelet.Incidents);
    }

    [Fact]
    public async Task Many_topics_survive_an_evicted_hook_and_a_changed_password_stops_no_node()
    {
        const int Count = 500;
        string topics = string.Join(',', Enumerable.Range(0, Count).Select(static i => $"topics[{i}].name=t{i},topics[{i}].replicas=1"));
        string values = $"controllers=1,brokers=1,auth.secret=users,{topics}";
        _cluster = await TestCluster.StartAsync("declared");
        await Cluster.SetSecretAsync("users", new() { ["node"] = "first" });
        Task<ToolResult> installing = UpgradeAsync(values);
        await EvictAsync(await HookThatLogsAsync("finish", "Waiting"));
        (await installing).Succeeded();
        await HookThatLogsAsync("node", $"Created the topic t{Count - 1}.");

        await Cluster.SetSecretAsync("users", new() { ["node"] = "second" });
        (await UpgradeAsync($"{values},image.tag=next")).Failed();
        await HookThatLogsAsync("prepare", "with these Secrets");
        Assert.Empty(Kubelet.Stops);
    }

    [Fact]
    public async Task All_volumes_are_restored_once_and_a_later_loss_is_copied_from_the_others()
    {
        string values = $@"{Orders},brokers=1,config.barnabas\.remote\.storage\.url=/mnt/store,"
            + @"config.barnabas\.remote\.storage\.backup\.interval\.ms=2000,"
            + "extraVolumes[0].name=store,extraVolumes[0].persistentVolumeClaim.claimName=store,"
            + "extraVolumeMounts[0].name=store,extraVolumeMounts[0].mountPath=/mnt/store";
        _cluster = await TestCluster.StartAsync("restored");
        var spec = new { accessModes = (string[])["ReadWriteOnce"], resources = new { requests = new { storage = "1Gi" } } };
        await Cluster.Api.SendAsync(HttpMethod.Post, ControlPlane.PathOf("persistentvolumeclaims"), new { metadata = new { name = "store" }, spec });
        (await UpgradeAsync(values)).Succeeded();
        var clients = new ApacheClients(Cluster);
        string before = await WriteAsync();

        // The pods go on backing up for the minute that they need to notice this.
        (await Cluster.HelmAsync("uninstall", "kafka")).Succeeded();
        await Task.WhenAll(Kubelet.Nodes.Select(static pod => pod.Running)).WaitAsync(TestCluster.Bound);
        foreach (string pod in (string[])["node-0", "node-1", "node-2", "broker-0"])
        {
            string claim = $"persistentvolumeclaims/data-kafka-{pod}";
            await Cluster.DestroyAsync(claim);
            await Poll.UntilAsync($"{claim} is gone", TestCluster.Bound, async () => await Cluster.Api.GetAsync(ControlPlane.PathOf(claim)) is null);
        }

        (await UpgradeAsync($"{values},restoreAs=tUhPDcXgTYqq51kyxS8Cjg")).Succeeded();
        Assert.Equal(before, await EndsAsync());
        Assert.Equal(100, (await clients.RunAsync("console-consumer", "--topic orders --from-beginning --max-messages 100 --timeout-ms 60000")).Lines.Length);

        string later = await WriteAsync();
        await Cluster.DestroyAsync("persistentvolumeclaims/data-kafka-node-0");
        await Cluster.DestroyAsync("pods/kafka-node-0");
        await HookThatLogsAsync("node", "has been restored already");
        await UntilReadyAsync(4);
        Assert.Equal(later, await EndsAsync());

        async Task<string> EndsAsync() => (await clients.RunAsync("get-offsets", "--topic orders")).Out;

        async Task<string> WriteAsync()
        {
            await clients.RunAsync("verifiable-producer", "--topic orders --max-messages 100");
            return await EndsAsync();
        }
    }

    [Fact]
    public async Task A_wrong_image_is_corrected_under_a_quota_and_with_wait()
    {
        _cluster = await TestCluster.StartAsync("quota");
        var hard = new Dictionary<string, string> { ["limits.cpu"] = "20", ["limits.memory"] = "20Gi", ["requests.cpu"] = "20" };
        await Cluster.Api.SendAsync(HttpMethod.Post, ControlPlane.PathOf("resourcequotas"), new { metadata = new { name = "all" }, spec = new { hard } });

        // The API server enforces only what the controller has copied to the status.
        await Poll.UntilAsync("the quota is enforced", TestCluster.Bound, async () => await UsedCpuAsync() is not null, 500);
        string[] install = ["upgrade", "--install", "kafka", TestCluster.Chart, $"--set=image.repository=barnabas,resources.limits.cpu=2,{Orders}"];

        (await Cluster.HelmAsync([.. install, $"--set=image.tag={Pod.MissingTag}", "--timeout=20s"])).Failed();
        Assert.Empty(Kubelet.Nodes);
        (await Cluster.HelmAsync([.. install, "--wait"])).Succeeded();

        await HookThatLogsAsync("node", "Created the topic orders.");
        (await Cluster.HelmAsync("test", "kafka")).Succeeded();
        Assert.NotEqual("0", await UsedCpuAsync());

        async Task<string?> UsedCpuAsync() =>
            (string?)(await Cluster.Api.GetAsync(ControlPlane.PathOf("resourcequotas/all")))!["status"]?["used"]?["limits.cpu"];
    }

    [Fact]
    public async Task The_chart_of_the_last_release_is_upgraded_with_its_values_under_load()
    {
        Storm.Require();
        ApacheKafka.Require(ApacheClients.Version);
        _cluster = await TestCluster.StartAsync("released");
        string released = Directory.CreateDirectory($"{Cluster.Root}/released").FullName;
        await Release.Last.ExportAsync(released, "packaging/helm");

        // Java caches an address for 30 s. With a shorter gap, the producer could know no pod's present address.
        (await UpgradeAsync($"{Orders},restartGapSeconds=35", $"{released}/packaging/helm/barnabas")).Succeeded();
        await using var load = await VerifiedLoad.StartAsync(Cluster, new ApacheClients(Cluster));

        (await Cluster.ConvergeAsync("upgrade", "kafka", TestCluster.Chart, "--reuse-values", "--set=image.tag=next")).Succeeded();

        Assert.Equal(3, Kubelet.Stops.Count);
        await load.CheckAsync("upgrade", VerifiedLoad.Failover);
        await load.VerifyAsync();
    }

    [Fact]
    public async Task Full_volumes_are_repaired_by_a_shorter_retention_while_a_pod_waits_to_stop()
    {
        string values = $@"{Orders},storage.size=64Mi,topics[1].name=clicks,topics[1].partitions=3,topics[1].config.segment\.bytes=4194304,"
            + @"config.log\.retention\.check\.interval\.ms=1000,config.log\.initial\.task\.delay\.ms=0,config.log\.segment\.delete\.delay\.ms=0";
        ApacheClients clients = await InstallAsync("full", values);
        await clients.RunAsync("verifiable-producer", "--topic orders --max-messages 100 --value-prefix 1");

        // One volume fills first, so its replicas fall behind, and no other node can be spared.
        (await PodOf("node-1").ExecuteAsync("fallocate", "--length=16M", "/var/lib/kafka/data/ballast")).Succeeded();
        await PodOf("node-0").ExecuteAsync([
            "/opt/kafka/libs/barnabas", "producer-perf-test", "--bootstrap-server", "localhost:9092",
            .. "--topic clicks --num-records 800 --record-size 100000 --throughput -1".Split(' '),
            "--command-property", "request.timeout.ms=5000", "delivery.timeout.ms=20000"]);
        Assert.All(await PercentsAsync(), static percent => Assert.InRange(percent, 90, 100));

        string[] upgrade = ["upgrade", "kafka", TestCluster.Chart, "--reuse-values"];
        (await Cluster.HelmAsync([.. upgrade, "--set=podAnnotations.build=second"])).Succeeded();
        await HookThatLogsAsync("node", "Waiting: ");
        Assert.Empty(Kubelet.Stops);

        (await UpgradeAsync($@"{values},podAnnotations.build=second,topics[1].config.retention\.ms=1000")).Succeeded();
        (await PodOf("node-0").ExecuteAsync("/opt/kafka/libs/barnabas", "kubernetes", "wait")).Succeeded();

        Assert.Equal([2, 2, 2], Kubelet.Stops.Select(static stop => stop.OthersReady));
        Assert.All(await PercentsAsync(), static percent => Assert.InRange(percent, 0, 60));
        await clients.RunAsync("verifiable-producer", "--topic orders --max-messages 100 --value-prefix 2");
        ToolResult read = await clients.RunAsync("console-consumer", "--topic orders --from-beginning --timeout-ms 20000");
        string[] written = [.. from prefix in Enumerable.Range(1, 2) from number in Enumerable.Range(0, 100) select $"{prefix}.{number}"];
        Assert.Equal(written.Order(), read.Lines.Where(static line => line is ['1' or '2', '.', ..]).Order());
        Assert.Empty(Kubelet.Incidents);

        Task<int[]> PercentsAsync() => Task.WhenAll(Kubelet.Nodes.Select(static async pod => int.Parse(
            (await pod.ExecuteAsync("df", "--output=pcent", "/var/lib/kafka/data")).Succeeded().Lines[^1].TrimEnd('%'),
            CultureInfo.InvariantCulture)));
    }

    [Fact]
    public async Task Two_lost_volumes_are_repaired_from_the_third()
    {
        ApacheClients clients = await InstallAsync("majority", Orders);
        await clients.RunAsync("verifiable-producer", "--topic orders --max-messages 100");
        await clients.UntilSpreadOverAsync(0, 1, 2);
        Pod survivor = PodOf("node-0");
        string[] recover = ["/opt/kafka/libs/barnabas", "storage", "recover-quorum", "--kubernetes", "--execute"];
        Assert.Contains("has a quorum that works", (await survivor.ExecuteAsync(recover)).Failed().Error);

        Pod[] lost = [PodOf("node-1"), PodOf("node-2")];
        await Task.WhenAll(lost.Select(static pod => pod.SignalAsync(Signal.SendStop)));
        foreach (Pod pod in lost)
        {
            await Cluster.DestroyAsync($"persistentvolumeclaims/data-{pod.Name}");
            await Cluster.DestroyAsync($"pods/{pod.Name}");
        }

        await Task.WhenAll(lost.Select(static pod => pod.Running)).WaitAsync(TestCluster.Bound);
        await Poll.UntilAsync("the request is accepted", TestCluster.Bound, async () => (await survivor.ExecuteAsync(recover)).ExitCode == 0, 2000);
        await HookThatLogsAsync("node", "now the only voter");
        await UntilReadyAsync(3);

        Assert.Equal([0, 1, 2], (await clients.VotersAsync()).Keys.Order());
        await clients.UntilSpreadOverAsync(0, 1, 2);
        Assert.Equal(100, (await clients.RunAsync("console-consumer", "--topic orders --from-beginning --max-messages 100 --timeout-ms 60000")).Lines.Length);
    }

    private async Task<ApacheClients> InstallAsync(string name, string values)
    {
        Storm.Require();
        ApacheKafka.Require(ApacheClients.Version);
        _cluster = await TestCluster.StartAsync(name);
        (await UpgradeAsync(values)).Succeeded();
        return new ApacheClients(Cluster);
    }

    private Task<ToolResult> UpgradeAsync(string values, string? chart = null) => Cluster.ConvergeAsync(
        "upgrade", "--install", "kafka", chart ?? TestCluster.Chart, $"--set=image.repository=barnabas,restartGapSeconds=5,{values}");

    private Pod PodOf(string suffix) => Kubelet.Nodes.Single(pod => pod.Name == $"kafka-{suffix}");

    private Task UntilReadyAsync(int count) =>
        Poll.UntilAsync($"{count} nodes are ready", TestCluster.Bound, () => Kubelet.Nodes.Count(static pod => pod.IsReady) == count);

    private async Task EvictAsync(string name)
    {
        var eviction = new { apiVersion = "policy/v1", kind = "Eviction", metadata = new { name } };
        Assert.NotNull(await Cluster.Api.SendAsync(HttpMethod.Post, ControlPlane.PathOf($"pods/{name}/eviction"), eviction));
    }

    /// <summary>Waits for the words, and returns the name of the pod.</summary>
    private async Task<string> HookThatLogsAsync(string hook, string words)
    {
        await Poll.UntilAsync($"{hook} logs '{words}'", TestCluster.Bound, () => Find() is not null);
        return Path.GetFileNameWithoutExtension(Find()!).Split('-', 2)[1];

        string? Find() => Array.Find(Directory.GetFiles(Kubelet.Logs, $"*-{hook}-*"), log => File.ReadAllText(log).Contains(words));
    }
}
