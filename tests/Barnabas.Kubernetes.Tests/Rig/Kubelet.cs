using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace Barnabas.Kubernetes.Tests.Rig;

/// <summary>
/// Stands in for the kubelet of the only node, and for its storage driver, network plugin and DNS. Every image is the
/// executable under test on this machine's libraries. A Service's name resolves to its ready endpoints.
/// </summary>
internal sealed class Kubelet(ControlPlane api, NetworkNamespace router, string directory, string logs) : IAsyncDisposable
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly PeriodicTimer _timer = new(Tick);
    private readonly ConcurrentDictionary<string, Pod> _pods = [];
    private readonly HashSet<string> _smallDisks = [];
    private readonly Lock _logging = new();

    public ControlPlane Api => api;

    public string Root => directory;

    public string Logs => logs;

    public HttpClient Http { get; } = ControlPlane.HttpIn(router);

    /// <summary>The cluster's names, in the format of <c>/etc/hosts</c>.</summary>
    public string HostsFile => Path.Combine(directory, "names", "hosts");

    /// <summary>Ends early only if the stand-in itself fails.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    /// <summary>Crashes, failed hooks, and containers that had to be killed.</summary>
    public ConcurrentQueue<string> Incidents { get; } = [];

    /// <summary>Each pod of a StatefulSet that was sent SIGTERM, and how many of the others were ready then.</summary>
    public ConcurrentQueue<(string Pod, int OthersReady)> Stops { get; } = [];

    /// <summary>The current pods of the StatefulSets, and that of the mirror.</summary>
    public Pod[] Nodes => [.. _pods.Values.Where(static pod => pod.Restarts && !pod.Running.IsCompleted)];

    public async Task StartAsync()
    {
        // A copy, so that a build does not change the files of running pods.
        string built = Path.GetDirectoryName(BrokerProcess.Executable())!;
        (await Programs.RunAsync("cp", "--recursive", "--dereference", built, $"{directory}/libs")).Succeeded();
        Directory.CreateDirectory($"{directory}/names");
        await File.WriteAllTextAsync($"{directory}/names/nsswitch.conf", "hosts: files\n");
        await File.WriteAllTextAsync($"{directory}/names/host.conf", "multi on\n");
        await api.SendAsync(HttpMethod.Post, "/api/v1/nodes", new
        {
            metadata = new { name = "machine" },
            status = new
            {
                capacity = new { cpu = "64", memory = "256Gi", pods = "100" },
                conditions = new[] { new { type = "Ready", status = "True" } },
            },
        });
        Running = RunAsync();
    }

    public void Log(string line)
    {
        lock (_logging)
        {
            File.AppendAllText($"{logs}/kubelet.log", $"{TimeProvider.System.GetUtcNow():HH:mm:ss.f} {line}\n");
        }
    }

    /// <summary>Gives a pod's network the address <c>10.77.N.2</c>.</summary>
    public async Task ConnectAsync(NetworkNamespace pod, int number)
    {
        await router.RunAsync($"ip link add to-{number} type veth peer name eth0 netns {pod.Id}; "
            + $"ip addr add 10.77.{number}.1/24 dev to-{number}; ip link set to-{number} up");
        await pod.RunAsync($"ip addr add 10.77.{number}.2/24 dev eth0; ip link set lo up; ip link set eth0 up; "
            + $"ip route add default via 10.77.{number}.1");
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (Pod pod in _pods.Values)
        {
            pod.Latest = null;
        }

        try
        {
            await Task.WhenAll([Running, .. _pods.Values.Select(static pod => pod.Running)]);
        }
        finally
        {
            Http.Dispose();
            foreach (string disk in _smallDisks)
            {
                (await Programs.RunAsync("umount", disk)).Succeeded();
            }
        }
    }

    private async Task RunAsync()
    {
        while (await _timer.WaitForNextTickAsync())
        {
            await ProvisionAsync();
            await PublishNamesAsync();
            JsonNode[] scheduled = await api.ListAsync(ControlPlane.PathOf("pods?fieldSelector=spec.nodeName=machine"));
            foreach ((string uid, Pod pod) in _pods)
            {
                pod.Latest = Array.Find(scheduled, manifest => manifest.Uid() == uid);
                if (pod.Running.IsFaulted)
                {
                    await pod.Running;
                }
            }

            foreach (JsonNode manifest in scheduled.Where(manifest => !_pods.ContainsKey(manifest.Uid())))
            {
                _pods[manifest.Uid()] = new Pod(this, manifest.DeepClone(), _pods.Count + 1);
            }
        }
    }

    private async Task ProvisionAsync()
    {
        JsonNode[] claims = await api.ListAsync(ControlPlane.PathOf("persistentvolumeclaims"));
        foreach (JsonNode claim in claims.Where(static claim => claim["spec"]!["volumeName"] is null))
        {
            // Only a claim that is measured in MiB can fill up.
            string path = Path.Combine(directory, claim.Uid());
            if ($"{claim["spec"]!["resources"]!["requests"]!["storage"]}" is [.. var size, 'M', 'i'] && !_smallDisks.Contains(path))
            {
                (await Programs.RunAsync("mount", "--mkdir", "--types=tmpfs", $"--options=size={size}m", "tmpfs", path)).Succeeded();
                _smallDisks.Add(path);
            }

            await api.SendAsync(HttpMethod.Post, "/api/v1/persistentvolumes", new
            {
                metadata = new { name = claim.Uid() },
                spec = new
                {
                    capacity = claim["spec"]!["resources"]!["requests"],
                    accessModes = claim["spec"]!["accessModes"],
                    claimRef = new { name = claim.Name(), @namespace = TestCluster.Namespace, uid = claim.Uid() },
                    hostPath = new { path },
                },
            });
        }
    }

    private async Task PublishNamesAsync()
    {
        List<string> lines = ["127.0.0.1 localhost", .. Nodes.Select(static pod => $"{pod.Address} {pod.Name}")];
        foreach (JsonNode slice in await api.ListAsync("/apis/discovery.k8s.io/v1/endpointslices"))
        {
            string service = $"{slice["metadata"]!["labels"]!["kubernetes.io/service-name"]}";
            foreach (JsonNode endpoint in slice["endpoints"].Items().Where(static one => (bool)one["conditions"]!["ready"]!))
            {
                string[] names = endpoint["hostname"] is { } host ? [$"{host}.{service}", service] : [service];
                lines.AddRange(names.Select(name => $"{endpoint["addresses"]![0]} {name}.{TestCluster.Domain} {name}"));
            }
        }

        await File.WriteAllLinesAsync($"{HostsFile}.new", lines);
        File.Move($"{HostsFile}.new", HostsFile, overwrite: true);
    }
}
