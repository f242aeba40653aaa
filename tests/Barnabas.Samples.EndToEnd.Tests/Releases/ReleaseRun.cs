using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Samples.Tests.Compilation;
using Barnabas.Testing;

namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>Runs the steps of <see cref="LastReleaseTests"/> with one release's broker, tools and client. A step that writes has a topic of its name.</summary>
internal sealed class ReleaseRun(string executable, BrokerProcess broker, AdminClient admin)
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, Outcome> _outcomes = [];

    /// <summary>The programs are compiled against <paramref name="references"/>, and run with the assemblies beside the executable.</summary>
    public static async Task<Dictionary<string, Outcome>> OfAsync(string executable, string references)
    {
        await using var broker = new BrokerProcess(BrokerKind.Barnabas) { Command = [executable] };
        string http = $"127.0.0.1:{Ports.Next()}";
        broker.Set("barnabas.http.listener", http);
        broker.Set("offsets.topic.num.partitions", "1");
        broker.Set("group.initial.rebalance.delay.ms", "0");
        await broker.StartAsync();
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = broker.Bootstrap });
        var run = new ReleaseRun(executable, broker, admin);
        await run.RunScriptsAsync();
        await run.RunProgramAsync("Serializing", ReleasePrograms.Serializing, references);
        await run.RunProgramAsync("Sending", ReleasePrograms.Sending, references);
        await run.RunProgramAsync("Observing", ReleasePrograms.Observing, references);
        await run.ExportAsync();
        await run.ProduceUnderRulesAsync(http);
        await run.DescribeRunningJobAsync();
        await run.DrillAsync();
        await run.GateRestartAsync();
        return run._outcomes.Concat(await OfBackedUpNodeAsync(executable)).ToDictionary();
    }

    /// <summary>This node has a backup, and a listener that nobody uses, whose certificate the system refuses.</summary>
    private static async Task<Dictionary<string, Outcome>> OfBackedUpNodeAsync(string executable)
    {
        await using var broker = new BrokerProcess(BrokerKind.Barnabas) { Command = [executable] };
        using var secret = new MountedSecret();
        using X509Certificate2 authority = SelfSigned("CN=authority"), own = SelfSigned("CN=broker");
        secret.Swap(own.SignedWithSha1(authority), authority);
        foreach (var (key, value) in secret.Settings)
        {
            broker.Set(key, value);
        }

        broker.Set("listeners", $"PLAINTEXT://{broker.Bootstrap},CONTROLLER://127.0.0.1:{broker.ControllerPort},SSL://127.0.0.1:{Ports.Next()}");
        broker.Set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL");
        broker.Set("offsets.topic.num.partitions", "1");
        broker.Set("barnabas.remote.storage.url", new Uri(Directory.CreateDirectory(Path.Combine(broker.Directory, "store")).FullName).AbsoluteUri);
        broker.Set("barnabas.remote.storage.backup.interval.ms", "1000");
        await broker.StartAsync();
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = broker.Bootstrap });
        var run = new ReleaseRun(executable, broker, admin);
        await run.RestoreOverNewTopicAsync("restored", "");
        await run.RestoreOverNewTopicAsync("restored-since", "--since start");
        ToolResult gate = await run.RunAsync("cluster status --wait 5s", "");
        run._outcomes.Add("restart-gate-with-certificate", new Outcome($"exit code {gate.ExitCode}", gate.All));
        return run._outcomes;
    }

    private static X509Certificate2 SelfSigned(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        return new CertificateRequest(name, key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddDays(90));
    }

    /// <summary>An operator has deleted a topic, and has created it again with other settings.</summary>
    private async Task RestoreOverNewTopicAsync(string topic, string flags)
    {
        string configuration = broker.WriteConfiguration();
        string restore = $"restore --config ~ --topic {topic} {flags}";
        (await RunAsync($"topics create {topic}", "")).Succeeded();
        (await RunAsync($"produce {topic} --key ann", "", "<old/>")).Succeeded();
        await Poll.UntilAsync(
            "the backup has the record", Bound, async () => (await RunAsync($"{restore} --dry-run", configuration)).Out.Contains("offsets 0 to 0"));
        (await RunAsync($"topics delete {topic} --yes", "")).Succeeded();
        (await RunAsync($"topics create {topic} --set cleanup.policy=compact", "")).Succeeded();
        (await RunAsync($"produce {topic} --key bob", "", "new")).Succeeded();

        ToolResult restored = await RunAsync($"{restore} --yes", configuration);
        await RecordAsync(topic, restored.Error, [restored]);
    }

    /// <summary>Two topics have subjects of <c>TopicRecordNameStrategy</c>. The rule of one is newer than its records.</summary>
    private async Task ProduceUnderRulesAsync(string registry)
    {
        const string Schema = """{"type":"record","name":"Customer","fields":[{"name":"card","type":"string"}]}""";
        const string Rules = """{"domainRules":[{"name":"hide","type":"ENCRYPT","mode":"WRITEREAD"}]}""";
        const string Line = """{"card":"1234"}""";
        (await RunAsync("topics create encrypted", "")).Succeeded();
        (await RunAsync("topics create encrypted-empty", "")).Succeeded();
        await RegisterAsync("encrypted-Customer", rules: null);
        (await RunAsync("produce encrypted --value-schema Customer", "", Line)).Succeeded();
        foreach (string topic in new[] { "encrypted", "encrypted-empty" })
        {
            await RegisterAsync($"{topic}-Customer", JsonNode.Parse(Rules));
            ToolResult text = await RunAsync($"produce {topic}", "", Line);
            await RecordAsync(topic, text.Error, [text, await RunAsync($"produce {topic} --raw", "", "raw")]);
        }

        async Task RegisterAsync(string subject, JsonNode? rules)
        {
            using var http = new HttpClient();
            var version = new JsonObject { ["schema"] = Schema, ["ruleSet"] = rules };
            using var response = await http.PostAsJsonAsync($"http://{registry}/subjects/{subject}/versions", version);
            response.EnsureSuccessStatusCode();
        }
    }

    /// <summary>A job that chooses its own partitions commits while it works through old records.</summary>
    private async Task DescribeRunningJobAsync()
    {
        const int Records = 2000;
        long old = TimeProvider.System.GetUtcNow().AddHours(-1).ToUnixTimeMilliseconds();
        string backlog = string.Join('\n', Enumerable.Repeat($$"""{"timestamp":{{old}},"value":"click"}""", Records));
        (await RunAsync("topics create clicks", "")).Succeeded();
        (await RunAsync("produce clicks --input json --keep-timestamps", "", backlog)).Succeeded();
        await CommitAsync(0);

        Task<ToolResult> describing = RunAsync("groups describe job", "");
        for (int step = 1; !describing.IsCompleted; step++)
        {
            await CommitAsync(Math.Min(step, Records - 1));
            await Task.WhenAny(describing, Task.Delay(Bound / Records));
        }

        ToolResult described = await describing;
        string mark = Regex.Match(described.Out, "stopped|stuck").Value;
        _outcomes.Add("running-job", new Outcome($"exit code {described.ExitCode}, mark '{mark}'", described.Error));

        async Task CommitAsync(long offset)
        {
            Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [new TopicPartition("clicks", 0)] = new OffsetAndMetadata(offset) };
            (await admin.AlterConsumerGroupOffsetsAsync("job", offsets)).EnsureSuccess();
        }
    }

    private async Task RunScriptsAsync()
    {
        string schema = Path.Combine(broker.Directory, "schema.json");
        await File.WriteAllTextAsync(schema, """{"type":"object","properties":{"item":{"type":"string"}}}""");
        foreach (var (step, commands) in ReleaseScripts.Steps)
        {
            List<ToolResult> results = [];
            foreach (var (command, input) in commands)
            {
                results.Add(await RunAsync(command, schema, input));
            }

            await RecordAsync(step, string.Concat(results.Select(static result => result.Error)), results);
        }
    }

    private async Task RunProgramAsync(string name, string source, string references)
    {
        string folder = Directory.CreateDirectory(Path.Combine(broker.Directory, name)).FullName;

        // Today's executable does not bring the hosting package.
        var assemblies = Directory.GetFiles(Path.GetDirectoryName(executable)!, "*.dll").Concat(Directory.GetFiles(AppContext.BaseDirectory, "*.dll"));
        foreach (string assembly in assemblies.DistinctBy(Path.GetFileName))
        {
            File.CreateSymbolicLink(Path.Combine(folder, Path.GetFileName(assembly)), assembly);
        }

        string program = Path.Combine(folder, $"{name}.dll");
        await File.WriteAllBytesAsync(program, ProgramCompiler.CompileAgainst(references, name, ($"{name}.cs", source)));
        string runtime = Path.ChangeExtension(typeof(ReleaseRun).Assembly.Location, "runtimeconfig.json");
        string[] arguments = ["exec", "--runtimeconfig", runtime, program, broker.Bootstrap, $"127.0.0.1:{Ports.Next()}"];
        ToolResult result = (await Tool.RunAsync("dotnet", arguments, bound: Bound)).Succeeded();
        foreach (string[] step in result.Error.Split("# ").Skip(1).Select(static part => part.Split('\n', 2)))
        {
            await RecordAsync(step[0], step[1], []);
        }
    }

    /// <summary>Today's flag has to give the output of the release before the last, which has no such flag.</summary>
    private async Task ExportAsync()
    {
        string schema = Path.Combine(broker.Directory, "trade.avsc");
        await File.WriteAllTextAsync(
            schema, """{"type":"record","name":"Trade","fields":[{"name":"at","type":"long"},{"name":"id","type":["string","long"]}]}""");
        (await RunAsync("topics create trades", schema)).Succeeded();
        (await RunAsync("schemas register --subject trades-value --file ~", schema)).Succeeded();
        string trade = """{"timestamp":1798761600000,"value":{"at":1767225600000000001,"id":{"long":1234567890123456789}}}""";
        (await RunAsync("produce trades --input json --keep-timestamps", schema, trade)).Succeeded();

        const string Export = "consume trades --until end --output json --decode";
        ToolResult quoted = (await RunAsync(Export, schema)).Succeeded();
        ToolResult unquoted = quoted.Error.Contains("--unquoted-numbers") ? await RunAsync($"{Export} --unquoted-numbers", schema) : quoted;
        _outcomes.Add("numbers", new Outcome(quoted.Out, quoted.Error));
        _outcomes.Add("numbers-as-the-note-advises", new Outcome(unquoted.Succeeded().Out, unquoted.Error));
    }

    /// <summary>Runs the check between two restarts that the release's manual gives, beside a warning that no restart causes.</summary>
    private async Task GateRestartAsync()
    {
        (await RunAsync("configs --alter --broker-defaults --add-config barnabas.log.cleanup.paused=true", "")).Succeeded();
        await Poll.UntilAsync("the status has the warning", Bound, async () => (await RunAsync("cluster status", "")).All.Contains("retention-paused"));
        bool canWait = (await RunAsync("cluster status --help", "")).All.Contains("--wait");
        ToolResult gate = await RunAsync(canWait ? "cluster status --wait 5s" : "topics --describe --under-replicated-partitions", "");
        _outcomes.Add("restart-gate", new Outcome($"exit code {gate.ExitCode}", gate.Error));
    }

    /// <summary>After a failover drill, the source raises its retention, and a record is due for deletion on the standby alone.</summary>
    private async Task DrillAsync()
    {
        await using KafkaCluster main = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        await main.CreateTopicAsync("drill", 1, ("retention.ms", "86400000"));
        await using var producer = main.CreateProducer<string, string>();

        // The recent record keeps the segment of the old one from expiring.
        await Task.WhenAll(producer.SendAsync(new("drill", 0, 1000, "key", "old")), producer.SendAsync(new("drill", "key", "recent")));
        string source = Path.Combine(broker.Directory, "main.properties");
        await File.WriteAllTextAsync(source, $"bootstrap.servers={main.BootstrapServers}");

        await MirrorUntilAsync("--max-age-seconds 600", static status => status.ExitCode == 0);
        ToolResult failover = await RunAsync("mirror failover --topics drill --execute", source);
        ToolResult rejoin = await RunAsync("mirror rejoin --topics drill --source ~ --save ~.lost --execute", source);
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new()
        {
            [ConfigResource.Topic("drill")] = [ConfigAlteration.Set("retention.ms", "-1")],
        };
        (await main.Admin.IncrementalAlterConfigsAsync(change)).EnsureSuccess();
        ToolResult status = await MirrorUntilAsync("", static status => status.All.Contains("keeps fewer records"));
        await RecordAsync("drill", status.All, [failover.Succeeded(), rejoin.Succeeded(), status]);

        async Task<ToolResult> MirrorUntilAsync(string flags, Predicate<ToolResult> holds)
        {
            using Process mirror = Process.Start(Tool.Describe(executable, WordsOf("mirror run --topics drill --source ~", source), null))!;
            try
            {
                ToolResult? last = null;
                await Poll.UntilAsync("the mirror has recorded its state", Bound, async () => holds(last = await RunAsync($"mirror status {flags}", source)));
                return last!;
            }
            finally
            {
                Signal.SendTerminate(mirror.Id);
                await mirror.WaitForExitAsync().WaitAsync(Bound);
            }
        }
    }

    private string[] WordsOf(string command, string file) =>
    [
        .. command.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(word => word.Replace("~", file)), "--bootstrap-server", broker.Bootstrap,
    ];

    private Task<ToolResult> RunAsync(string command, string file, string input = "") => Tool.RunAsync(
        executable, WordsOf(command, file), input, new Dictionary<string, string> { ["XDG_CONFIG_HOME"] = broker.Directory });

    private async Task RecordAsync(string topic, string warnings, List<ToolResult> commands)
    {
        var result = new StringBuilder($"exit codes {string.Join(' ', commands.Select(static command => command.ExitCode))}\n");

        // A mirror topic's mark has the ids of its clusters.
        var settings = (await admin.DescribeConfigsAsync([ConfigResource.Topic(topic)])).Values.Single().Value.Entries.Values
            .Where(static setting => setting is { Source: ConfigSource.DynamicTopic, Name: not "barnabas.mirror" });
        result.AppendJoin('\n', settings.Select(static setting => $"{setting.Name}={setting.Value}").Order(StringComparer.Ordinal));

        await using var consumer = new KafkaConsumer<byte[]?, byte[]?>(
            new ConsumerOptions { BootstrapServers = broker.Bootstrap, AutoOffsetReset = AutoOffsetReset.Earliest, FetchMaxWaitMs = 10 });
        var description = (await admin.DescribeTopicsAsync([topic]))[topic].Value;
        TopicPartition[] partitions = [.. description.Partitions.Select(partition => new TopicPartition(topic, partition.Partition))];
        consumer.Assign(partitions);
        int count = (int)(await consumer.EndOffsetsAsync(partitions)).Values.Sum();
        Assert.True(count > 0, $"{topic} has no records: {warnings}");
        var records = await consumer.ReadAllAsync().Take(count).ToArrayAsync().AsTask().WaitAsync(Bound);
        foreach (var record in records.OrderBy(static record => record.Partition))
        {
            string headers = string.Join(',', record.Headers.Select(static header => $"{header.Key}={Show(header.Value)}"));
            result.Append('\n').AppendJoin(' ', record.Partition, Show(record.Key), Show(record.Value), headers);
        }

        _outcomes.Add(topic, new Outcome(result.ToString(), warnings));

        // Latin-1 has a character for each byte.
        static string Show(byte[]? bytes) => bytes is null ? "null" : $"'{Encoding.Latin1.GetString(bytes)}'";
    }

    /// <summary>A step's exit codes, topic settings and records, and what it wrote to standard error.</summary>
    internal sealed record Outcome(string Result, string Warnings);
}
