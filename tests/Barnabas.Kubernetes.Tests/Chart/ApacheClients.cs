using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Kubernetes.Tests.Rig;

namespace Barnabas.Kubernetes.Tests.Chart;

/// <summary>Apache Kafka's tools inside the cluster's network, where they bootstrap from the release's Service.</summary>
internal sealed class ApacheClients
{
    public const string Version = "4.3";

    private readonly TestCluster _cluster;
    private readonly string _settings;

    public ApacheClients(TestCluster cluster, params string[] settings)
    {
        _cluster = cluster;
        _settings = Path.Combine(cluster.Root, Path.GetRandomFileName());
        // The verifiable producer turns off the retries that other producers have by default.
        File.WriteAllLines(_settings, [$"retries={int.MaxValue}", .. settings]);
    }

    public async Task<string[]> CommandAsync(string tool, string arguments)
    {
        // The stand-in for DNS names a Service only while it has a ready pod, and Java's clients do not retry the bootstrap name.
        string service = $"kafka.{TestCluster.Domain}";
        string hosts = _cluster.Kubelet.HostsFile;
        await Poll.UntilAsync($"{service} has an address", TestCluster.Bound, () => File.ReadAllText(hosts).Contains($" {service}"));
        return _cluster.Network.Enter(
        [
            "java", $"-Djdk.net.hosts.file={hosts}",
            .. await JavaCommand.DescribeAsync(Version, "128m", Tool.MainClass(tool, Version)),
            "--bootstrap-server", $"{service}:9092", "--command-config", _settings, .. arguments.Split(' '),
        ]);
    }

    public async Task<ToolResult> RunAsync(string tool, string arguments) =>
        (await Programs.RunAsync(await CommandAsync(tool, arguments))).Succeeded();

    /// <summary>The directory of each voter.</summary>
    public async Task<SortedDictionary<int, string>> VotersAsync()
    {
        string status = (await RunAsync("metadata-quorum", "describe --status")).Out;
        JsonNode[] voters = JsonNode.Parse(Regex.Match(status, "CurrentVoters:(.*)").Groups[1].Value).Items();
        return new(voters.ToDictionary(static voter => (int)voter["id"]!, static voter => $"{voter["directoryId"]}"));
    }

    /// <summary>Waits until exactly these brokers have the replicas of <c>orders</c>, all in sync.</summary>
    public Task UntilSpreadOverAsync(params int[] brokers) => Poll.UntilAsync(
        $"the replicas are in sync on {string.Join(',', brokers)}",
        TestCluster.Bound,
        async () =>
        {
            string text = (await RunAsync("topics", "--describe --topic orders")).Out;
            int[] replicas = IdsOf(text, "Replicas");
            return replicas.SequenceEqual(IdsOf(text, "Isr")) && replicas.Distinct().SequenceEqual(brokers);
        },
        10_000);

    private static int[] IdsOf(string description, string column) =>
    [
        .. Regex.Matches(description, $@"\t{column}: ([\d,]+)")
            .SelectMany(static match => match.Groups[1].Value.Split(','))
            .Select(static id => int.Parse(id, CultureInfo.InvariantCulture))
            .Order(),
    ];
}
