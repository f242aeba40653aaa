using System.Text.Json.Nodes;
using Barnabas.Kubernetes.Tests.Rig;

namespace Barnabas.Kubernetes.Tests.Chart;

/// <summary>Apache Kafka's verifiable producer, which writes to every partition of <c>orders</c> at least once a second.</summary>
internal sealed class VerifiedLoad(TestCluster cluster, ApacheClients clients, Daemon producer) : IAsyncDisposable
{
    public const int Partitions = 6;

    /// <summary>Below the broker's session timeout, so a leader that left without handing over exceeds it.</summary>
    public static readonly TimeSpan Handover = TimeSpan.FromSeconds(8);

    /// <summary>An election of the controllers, the session timeout, and the producer's own backoff.</summary>
    public static readonly TimeSpan Failover = TimeSpan.FromSeconds(25);

    private readonly List<string> _slowSteps = [];
    private long _checkedUntil;

    public static async Task<VerifiedLoad> StartAsync(TestCluster cluster, ApacheClients clients)
    {
        string[] command = await clients.CommandAsync("verifiable-producer", "--topic orders --acks -1 --throughput 30 --repeating-keys 30");
        var load = new VerifiedLoad(cluster, clients, new Daemon(LogOf(cluster), command));
        await load.UntilAllPartitionsGoOnAsync();
        return load;
    }

    /// <summary>Checks the time since the last call: no write failed, no pod crashed, and no partition stood still for long.</summary>
    public async Task CheckAsync(string step, TimeSpan maxGap)
    {
        long since = _checkedUntil;
        await UntilAllPartitionsGoOnAsync();
        long gapMs = Acknowledged()
            .GroupBy(static sent => (int)sent["partition"]!, static sent => (long)sent["timestamp"]!)
            .SelectMany(static times => times.Zip(times.Skip(1)))
            .Where(pair => pair.First >= since)
            .Max(static pair => pair.Second - pair.First);
        string result = $"{step}: the longest gap between a partition's acknowledgements was {gapMs} ms";
        cluster.Kubelet.Log(result);
        TestContext.Current.TestOutputHelper!.WriteLine(result);
        if (gapMs > maxGap.TotalMilliseconds)
        {
            // Reported at the end, because a lost record matters more.
            _slowSteps.Add(result);
        }

        Assert.Null(Events("producer_send_error").FirstOrDefault()?.ToString());
        Assert.True(cluster.Kubelet.Incidents.IsEmpty, string.Join('\n', cluster.Kubelet.Incidents));
    }

    /// <summary>Stops the producer, and expects each acknowledged record at its offset, and no other record.</summary>
    public async Task VerifyAsync()
    {
        Signal.SendTerminate(producer.Id);
        await producer.Exited.WaitAsync(TestCluster.Bound);
        string[] sent = [.. Acknowledged().Select(static one => $"Partition:{one["partition"]}\tOffset:{one["offset"]}\t{one["value"]}")];
        ToolResult read = await clients.RunAsync(
            "console-consumer",
            "--topic orders --group audit --from-beginning --timeout-ms 20000 "
            + "--formatter-property print.partition=true --formatter-property print.offset=true");

        Assert.Equal(sent.Order(), read.Lines.Where(static line => line.StartsWith("Partition:", StringComparison.Ordinal)).Order());
        TestContext.Current.TestOutputHelper!.WriteLine($"All {sent.Length} acknowledged records are there.");
        Assert.True(_slowSteps.Count == 0, string.Join('\n', _slowSteps));
    }

    public ValueTask DisposeAsync() => producer.DisposeAsync();

    private static string LogOf(TestCluster cluster) => Path.Combine(cluster.Kubelet.Logs, "producer.log");

    private Task UntilAllPartitionsGoOnAsync()
    {
        _checkedUntil = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        return Poll.UntilAsync("every partition takes writes", TestCluster.Bound, () => Task.FromResult(GoOn()), 2000);

        bool GoOn() => File.Exists(LogOf(cluster)) && Partitions == Acknowledged()
            .Where(sent => (long)sent["timestamp"]! > _checkedUntil)
            .DistinctBy(static sent => (int)sent["partition"]!)
            .Count();
    }

    private IEnumerable<JsonNode> Acknowledged() => Events("producer_send_success");

    private IEnumerable<JsonNode> Events(string name) =>
        File.ReadLines(LogOf(cluster)).Where(line => line is ['{', .., '}'] && line.Contains(name)).Select(static line => JsonNode.Parse(line)!);
}
