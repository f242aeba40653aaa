namespace Barnabas.Interop.Tests.Transactions;

/// <summary>Runs the worker's settings, the connector and the commands of docs/develop/connect-and-streams.md on Apache's Connect.</summary>
public sealed class ConnectPageTests(ITestOutputHelper output) : IDisposable
{
    private const string ConnectorJar = "connect-file-";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task The_worker_runs_the_connector_and_is_listed_in_its_group()
    {
        ApacheKafka.Require();
        Assert.SkipUnless(Tool.OnPath("curl"), "There is no curl.");
        await using CrashingCluster cluster = new(1, output);
        string rest = $"127.0.0.1:{Ports.Next()}";
        string page = Repository.Read("docs/develop/connect-and-streams.md").ReplaceLineEndings("\n")
            .Replace("localhost:9092", cluster.Bootstrap)
            .Replace("localhost:8083", rest)
            .Replace("/opt/connect/plugins", _directory.Combine("plugins"))
            .Replace("/var/log/app.log", _directory.Combine("app.log"))
            .Replace("@connector.json", $"@{_directory.Combine("connector.json")}");
        await File.WriteAllTextAsync(_directory.Combine("app.log"), "first\nsecond\n");
        await File.WriteAllTextAsync(_directory.Combine("connector.json"), BlockOf("json"));
        cluster.Add(await WorkerAsync(BlockOf("properties")));
        await cluster.StartAsync();
        await cluster.SetRuleAsync("strict", "name=lines cleanup.policy=delete protected=true except=connect-*");

        await cluster.UntilAsync("the worker has accepted the connector", async () => (await RunAsync("curl")).ExitCode == 0);
        await cluster.UntilAsync("the topic exists", async () => (await cluster.Admin.ListTopicsAsync()).Any(static topic => topic.Name == "lines"));

        Assert.Equal(["\"first\"", "\"second\""], (await RunAsync("barnabas consume")).Succeeded().Lines);
        Assert.Matches($@"connect-{rest} +/127\.0\.0\.1 ", (await RunAsync("barnabas groups describe")).Succeeded().Out);

        string BlockOf(string language) => page.Split($"```{language}\n")[1].Split("```")[0];

        Task<ToolResult> RunAsync(string beginning)
        {
            string[] words = page.Split('\n').Single(line => line.StartsWith($"    {beginning} ", StringComparison.Ordinal)).Trim().Split(' ');
            string program = words[0] == "barnabas" ? BrokerProcess.Executable() : words[0];
            return Tool.RunAsync(program, words[1..], environment: new Dictionary<string, string> { ["no_proxy"] = "127.0.0.1" });
        }
    }

    /// <summary>The connector's jar is only below <c>plugin.path</c>, as in an installation of Apache Kafka.</summary>
    private async Task<ClientProcess> WorkerAsync(string settings)
    {
        var jars = Directory.GetFiles(ApacheKafka.Libraries("4.3", "connect-runtime"), "*.jar").ToLookup(IsConnector);
        string plugin = Directory.CreateDirectory(Path.Combine(_directory.Path, "plugins", "file")).FullName;
        File.Copy(jars[true].Single(), Path.Combine(plugin, "connector.jar"));

        // A search of every class for plugins would take most of the test's time.
        string file = _directory.Combine("worker.properties");
        await File.WriteAllTextAsync(file, $"{settings}plugin.discovery=service_load\n");

        string[] command = await JavaCommand.DescribeAsync("4.3", "512m", "org.apache.kafka.connect.cli.ConnectDistributed", file);
        int classPath = Array.IndexOf(command, "-cp") + 1;
        command[classPath] = string.Join(':', command[classPath].Split(':').Where(static jar => !IsConnector(jar)).Union(jars[false]));
        return new ClientProcess("java", command);

        static bool IsConnector(string jar) => Path.GetFileName(jar).StartsWith(ConnectorJar, StringComparison.Ordinal);
    }
}
