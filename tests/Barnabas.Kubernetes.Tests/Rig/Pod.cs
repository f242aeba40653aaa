using System.Text.Json.Nodes;

namespace Barnabas.Kubernetes.Tests.Rig;

/// <summary>Runs one pod, from its scheduling to its deletion, and reports its status. No address is used twice.</summary>
internal sealed class Pod
{
    /// <summary>An image with this tag cannot be pulled.</summary>
    public const string MissingTag = "mistyped";

    private static readonly TimeSpan RestartBackoff = TimeSpan.FromSeconds(10);
    private const int TicksPerRefresh = 6;
    private const int Killed = 137;

    private readonly Kubelet _kubelet;
    private readonly JsonNode _manifest;
    private readonly JsonNode _spec;
    private readonly PodVolumes _volumes;
    private readonly int _number;
    private int _restarts;
    private Daemon? _process;
    private Container? _container;

    public Pod(Kubelet kubelet, JsonNode manifest, int number)
    {
        _kubelet = kubelet;
        _manifest = manifest;
        _number = number;
        _spec = manifest["spec"]!["containers"]![0]!;
        _volumes = new PodVolumes(kubelet, manifest);
        Name = manifest.Name();
        Restarts = $"{manifest["spec"]!["restartPolicy"]}" == "Always";
        Latest = manifest;
        Running = Task.Run(RunAsync);
    }

    public string Name { get; }

    public string Address => $"10.77.{_number}.2";

    public string LogFile => Path.Combine(_kubelet.Logs, $"{_number:000}-{Name}.log");

    /// <summary>Set while the pod runs. <c>kubectl port-forward</c> connects to its loopback.</summary>
    public NetworkNamespace? Network { get; private set; }

    public bool Restarts { get; }

    public bool IsReady { get; private set; }

    /// <summary>The pod as the API server has it. Null after a forced deletion, which kills the container.</summary>
    public JsonNode? Latest { get; set; }

    public Task Running { get; }

    private bool IsDeleted => Latest is not { } latest || latest["metadata"]!["deletionTimestamp"] is not null;

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    public Task SignalAsync(Action<int> send) => Container.SignalAsync(_process!, send);

    /// <summary>As <c>kubectl exec</c> does.</summary>
    public Task<ToolResult> ExecuteAsync(params string[] command) => Programs.RunAsync(_container!.Enter(command));

    private static async Task WaitAsync(Func<bool> reached)
    {
        using var timer = new PeriodicTimer(Kubelet.Tick / 5);
        while (!reached())
        {
            await timer.WaitForNextTickAsync();
        }
    }

    private async Task RunAsync()
    {
        int exitCode = Killed;
        using (NetworkNamespace network = await NetworkNamespace.CreateAsync())
        {
            Network = network;
            await _kubelet.ConnectAsync(network, _number);
            Container container = await PodContainer.CreateAsync(_kubelet, _manifest, network, _volumes);
            _container = container;
            await WaitAsync(() => IsDeleted || !$"{_spec["image"]}".EndsWith(MissingTag, StringComparison.Ordinal));
            await Poll.UntilAsync($"{Name} has its volumes", TestCluster.Bound, async () => IsDeleted || await _volumes.RefreshAsync(), 500);
            while (!IsDeleted)
            {
                exitCode = await RunContainerAsync(container);
                IsReady = false;
                bool isPlanned = Latest is null || (exitCode == 0 && !Restarts) || (IsDeleted && exitCode is 0 or 143);
                Log($"exited with {exitCode}", isIncident: !isPlanned);
                if (!Restarts || IsDeleted)
                {
                    break;
                }

                await ReportAsync("Running", new { waiting = new { reason = "CrashLoopBackOff" } });
                DateTimeOffset next = Now + (RestartBackoff * _restarts++);
                await WaitAsync(() => IsDeleted || Now >= next);
            }
        }

        await ReportAsync(exitCode == 0 ? "Succeeded" : "Failed", new { terminated = new { exitCode, finishedAt = Now } });
        await WaitAsync(() => IsDeleted);
        var options = new { gracePeriodSeconds = 0, preconditions = new { uid = _manifest.Uid() } };
        await _kubelet.Api.SendAsync(HttpMethod.Delete, ControlPlane.PathOf($"pods/{Name}"), options);
    }

    private async Task<int> RunContainerAsync(Container container)
    {
        await using var process = new Daemon(LogFile, container.Enter([.. _spec["command"].Words(), .. _spec["args"].Words()]));
        _process = process;
        Log($"started at {Address}");
        var state = new { running = new { startedAt = Now } };
        await ReportAsync("Running", state);
        var startup = new Probe(_spec["startupProbe"], Address, _kubelet.Http);
        var liveness = new Probe(_spec["livenessProbe"], Address, _kubelet.Http);
        var readiness = new Probe(_spec["readinessProbe"], Address, _kubelet.Http);
        using var timer = new PeriodicTimer(Kubelet.Tick);
        for (int tick = 1; await timer.WaitForNextTickAsync() && !process.Exited.IsCompleted && !IsDeleted; tick++)
        {
            await (startup.Passes == true ? Task.WhenAll(liveness.RunIfDueAsync(), readiness.RunIfDueAsync()) : startup.RunIfDueAsync());
            if (startup.Passes == false || liveness.Passes == false)
            {
                Log("failed its startup or liveness probe", isIncident: true);
                break;
            }

            if (IsReady != (readiness.Passes == true))
            {
                IsReady = !IsReady;
                Log(IsReady ? "is ready" : "is no longer ready");
                await ReportAsync("Running", state);
            }

            if (tick % TicksPerRefresh == 0)
            {
                await _volumes.RefreshAsync();
            }
        }

        await StopAsync(container, process);
        return process.Exited.IsCompleted ? await process.Exited : Killed;
    }

    private async Task StopAsync(Container container, Daemon process)
    {
        JsonNode? grace = Latest?["metadata"]!["deletionGracePeriodSeconds"] ?? _manifest["spec"]!["terminationGracePeriodSeconds"];
        DateTimeOffset deadline = Now + grace.Seconds();
        if (!IsOver() && _spec["lifecycle"]?["preStop"] is { } preStop)
        {
            Log("runs preStop");
            await using var hook = new Daemon(LogFile, container.Enter(preStop["exec"]!["command"].Words()));
            await WaitAsync(() => hook.Exited.IsCompleted || IsOver());
            if (hook.Exited.IsCompleted && await hook.Exited != 0)
            {
                Log("failed in preStop", isIncident: true);
            }
        }

        if (!IsOver())
        {
            IsReady = false;
            if (Restarts)
            {
                _kubelet.Stops.Enqueue((Name, _kubelet.Nodes.Count(static pod => pod.IsReady)));
            }

            Log("gets SIGTERM");
            await Container.TerminateAsync(process);
            await WaitAsync(IsOver);
        }

        bool IsOver() => process.Exited.IsCompleted || Latest is null || Now >= deadline;
    }

    private async Task ReportAsync(string phase, object state)
    {
        string[] conditions = ["ContainersReady", "Ready"];
        await _kubelet.Api.SendAsync(HttpMethod.Patch, ControlPlane.PathOf($"pods/{Name}/status"), new
        {
            metadata = new { uid = _manifest.Uid() },
            status = new
            {
                phase,
                podIP = Address,
                podIPs = new[] { new { ip = Address } },
                conditions = conditions.Select(type => new { type, status = $"{IsReady}", lastTransitionTime = Now }),
                containerStatuses = new[]
                {
                    new { name = _spec["name"], image = _spec["image"], ready = IsReady, restartCount = _restarts, state },
                },
            },
        });
    }

    private void Log(string what, bool isIncident = false)
    {
        _kubelet.Log($"{Name} {what}");
        if (isIncident)
        {
            _kubelet.Incidents.Enqueue($"{Name} {what}: see {LogFile}");
        }
    }
}
