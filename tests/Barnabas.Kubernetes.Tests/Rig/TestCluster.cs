using System.Text.Json.Nodes;

namespace Barnabas.Kubernetes.Tests.Rig;

/// <summary>
/// Kubernetes in a network that has no way out, with one namespace that enforces the <c>restricted</c> standard. The logs
/// of its servers and pods stay in <c>artifacts/test-results/kubernetes</c>.
/// </summary>
internal sealed class TestCluster : IAsyncDisposable
{
    public const string Namespace = "shop";
    public const string Domain = $"{Namespace}.svc.cluster.local";

    public static readonly TimeSpan Bound = TimeSpan.FromMinutes(4);
    public static readonly string Chart = Path.Combine(Repository.Root, "packaging", "helm", "barnabas");

    private readonly TemporaryDirectory _directory = new();

    private TestCluster(NetworkNamespace network, string logs)
    {
        Network = network;
        Api = new ControlPlane(network, Root, logs);
        Kubelet = new Kubelet(Api, network, Root, logs);
    }

    /// <summary>Reaches the API server and every pod.</summary>
    public NetworkNamespace Network { get; }

    public ControlPlane Api { get; }

    public Kubelet Kubelet { get; }

    public string Root => _directory.Path;

    public static async Task<TestCluster> StartAsync(string name)
    {
        Storm.Require();
        Programs.PathOf("bwrap");
        var cluster = new TestCluster(await NetworkNamespace.CreateAsync(), Programs.NewLogDirectory(name));
        try
        {
            await cluster.PrepareAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public async Task<ToolResult> HelmAsync(params string[] arguments)
    {
        Kubelet.Log($"helm {string.Join(' ', arguments)}");
        // Without the user's variables, which could name another cluster.
        string[] isolated = ["env", "--ignore-environment", $"HOME={Root}", $"KUBECONFIG={Api.Kubeconfig}"];
        Task<ToolResult> helm = Programs.RunAsync(Network.Enter([.. isolated, Programs.PathOf("helm"), .. arguments]));
        await await Task.WhenAny(helm, Kubelet.Running);
        return await helm;
    }

    /// <summary>If Helm succeeds, also waits until the cluster is as the values describe it.</summary>
    public async Task<ToolResult> ConvergeAsync(params string[] arguments)
    {
        ToolResult helm = await HelmAsync(arguments);
        return helm.ExitCode == 0 ? await WaitAsync() : helm;
    }

    public async Task SetSecretAsync(string name, Dictionary<string, string> files)
    {
        var secret = new { metadata = new { name }, stringData = files };
        Assert.NotNull(await Api.SendAsync(HttpMethod.Put, ControlPlane.PathOf($"secrets/{name}"), secret)
            ?? await Api.SendAsync(HttpMethod.Post, ControlPlane.PathOf("secrets"), secret));
    }

    /// <summary>Deletes without a grace period, so a pod is killed.</summary>
    public async Task DestroyAsync(string resource) =>
        Assert.NotNull(await Api.SendAsync(HttpMethod.Delete, ControlPlane.PathOf(resource), new { gracePeriodSeconds = 0 }));

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Kubelet.DisposeAsync();
        }
        finally
        {
            await Api.DisposeAsync();
            Network.Dispose();
            _directory.Dispose();
        }
    }

    /// <summary>Runs <c>kubernetes wait</c> beside the nodes' pods, which a rollout replaces.</summary>
    private async Task<ToolResult> WaitAsync()
    {
        JsonNode pod = (await Api.GetAsync($"/apis/apps/v1/namespaces/{Namespace}/statefulsets/kafka-node"))!["spec"]!["template"]!;
        pod["metadata"]!["name"] = "wait";
        pod["metadata"]!["uid"] = Path.GetRandomFileName();
        pod["spec"]!["containers"]![0]!["volumeMounts"]!.AsArray().RemoveAll(static mount => $"{mount!["name"]}" is ['d', 'a', 't', 'a', ..]);
        var volumes = new PodVolumes(Kubelet, pod);
        Container container = await PodContainer.CreateAsync(Kubelet, pod, Network, volumes);
        await volumes.RefreshAsync();
        string[] command = container.Enter("/opt/kafka/libs/barnabas", "kubernetes", "wait");

        // A container dies with the thread that started it, and the pool retires its threads. So timeout is its parent instead.
        ToolResult result = await Tool.RunAsync("timeout", ["--signal=KILL", "1h", .. command], bound: 2 * Bound);
        Kubelet.Log($"kubernetes wait: {result.Out}");
        return result;
    }

    private async Task PrepareAsync()
    {
        await Network.RunAsync("ip link set lo up; echo 1 > /proc/sys/net/ipv4/ip_forward");
        // As in most clusters, packets to a pod's former address vanish: these end at a link that has no address.
        await Network.RunAsync("ip link add void type veth peer name end; ip link set end up; ip link set void arp off up; "
            + "ip addr add 10.77.0.1/16 dev void");
        await Api.StartAsync();
        var labels = new Dictionary<string, string> { ["pod-security.kubernetes.io/enforce"] = "restricted" };
        await Api.SendAsync(HttpMethod.Post, "/api/v1/namespaces", new { metadata = new { name = Namespace, labels } });
        await Poll.UntilAsync(
            "the controller manager works", Bound, async () => await Api.GetAsync(ControlPlane.PathOf("serviceaccounts/default")) is not null);
        await Kubelet.StartAsync();
        Kubelet.Log($"To look around: {string.Join(' ', Network.Enter("env", $"KUBECONFIG={Api.Kubeconfig}", "bash"))}");
    }
}
