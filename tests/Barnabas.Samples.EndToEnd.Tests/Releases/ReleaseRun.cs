using System.Diagnostics;
using System.Text;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Samples.Tests.Compilation;
using Barnabas.Testing;

namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>Runs the steps of <see cref="LastReleaseTests"/> with one release's broker, tools and client. Each step has a topic of its name.</summary>
internal sealed class ReleaseRun(string executable, BrokerProcess broker, AdminClient admin)
{
    private const string Item = """{"item":"pen"}""";

    /// <summary>Sends one value to the topic of each step, and prints the step's name before its warnings.</summary>
    private const string Serializing = """
        using System.Text.Json;
        using System.Text.Json.Serialization;
        using Barnabas.Client.Producing;
        using Barnabas.Client.Serialization;

        var user = new User(7, "Köln <ann>", "secret");
        await Send("string", "Köln");
        await Send("long", -7L);
        await Send("double", 1.5);
        await Send("guid", new Guid("00112233-4455-6677-8899-aabbccddeeff"));
        await Json("json", user);
        await Json("json-web", new { When = DateTime.UnixEpoch, Day = DayOfWeek.Monday, Sum = 1.50m, None = (int?)null }, JsonSerializerOptions.Web);
        await Json<Entity>("json-base-class", user);
        await Json<Event>("json-abstract-class", user);
        await Json<IMarker>("json-empty-interface", user);
        await Json<IPublicUser>("json-interface", user);
        await Json("json-nested-interface", new { Users = new IPublicUser[] { user } });
        await Json<IWholeUser>("json-derived-type", user);

        Task Json<T>(string step, T value, JsonSerializerOptions? options = null) => Send(step, value, Serializers.Json<T>(options));

        async Task Send<T>(string step, T value, ISerializer? serializer = null)
        {
            Console.Error.WriteLine($"# {step}");
            await using var producer = new KafkaProducer<string, T>(new ProducerOptions { BootstrapServers = args[0], ValueSerializer = serializer });
            await producer.SendAsync(new(step, "key", value));
        }

        interface IMarker;

        interface IPublicUser { int Id { get; } }

        [JsonDerivedType(typeof(User))]
        interface IWholeUser : IPublicUser;

        abstract record Event(int Id);

        record Entity(int Id, string Name) : Event(Id);

        record User(int Id, string Name, string Hash) : Entity(Id, Name), IMarker, IWholeUser;
        """;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    /// <summary>The commands of each step, with their input. A ~ stands for the file of a JSON schema.</summary>
    private static readonly Dictionary<string, (string Command, string Input)[]> Scripts = new()
    {
        ["lines"] =
        [
            ("topics create lines --partitions 3 --set retention=1d --set retention.bytes=1GB", ""),
            ("produce lines --key-separator : --null-marker NULL -H source:web", "ann:Köln\r\nbob:NULL\ncyd:\n\n"),
            ("topics set lines retention=default cleanup.policy=compact", ""),
            ("topics set lines retention=default cleanup.policy=compact --yes", ""),
        ],
        ["import"] =
        [
            ("topics --create --topic import --config retention.ms=60000", ""),
            ("produce import --input json", """[{"key":"ann","value":{"sum":1.50}},{"valueBase64":"/wA="}]"""),
            ("produce import --input json", """{"value":"old","timestamp":1000}"""),
            ("console-producer --topic import", "a\n\n"),
        ],
        ["encoded"] =
        [
            ("topics create encoded", ""),
            ("schemas register --subject encoded-value --file ~", ""),
            ("produce encoded", $"{Item}\n[]"),
            ("produce encoded", Item),
        ],
        ["documented"] =
        [
            ("topics create documented", ""),
            ("produce documented", Item),
            ("schemas register --subject documented-value --file ~", ""),
            ("produce documented", Item),
        ],

        // CRC-32 puts ann into partition 3 of 6, and murmur2 into 2.
        ["hashed"] =
        [
            ("topics create hashed --partitions 6", ""),
            ("produce hashed --key ann --partition 3", "a"),
            ("produce hashed --key ann", "b"),
        ],
        ["typed"] =
        [
            ("topics create typed", ""),
            ("produce typed --raw", $"\0\0\0\0\u0001{Item}"),
            ("produce typed", Item),
        ],
    };

    private readonly Dictionary<string, Outcome> _outcomes = [];

    /// <summary>The program is compiled against <paramref name="references"/>, and runs with the assemblies beside the executable.</summary>
    public static async Task<Dictionary<string, Outcome>> OfAsync(string executable, string references)
    {
        await using var broker = new BrokerProcess(BrokerKind.Barnabas) { Command = [executable] };
        broker.Set("barnabas.http.listener", $"127.0.0.1:{Ports.Next()}");
        broker.Set("offsets.topic.num.partitions", "1");
        await broker.StartAsync();
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = broker.Bootstrap });
        var run = new ReleaseRun(executable, broker, admin);
        await run.RunScriptsAsync();
        await run.SerializeAsync(references);
        await run.DrillAsync();
        return run._outcomes;
    }

    private async Task RunScriptsAsync()
    {
        string schema = Path.Combine(broker.Directory, "schema.json");
        await File.WriteAllTextAsync(schema, """{"type":"object","properties":{"item":{"type":"string"}}}""");
        foreach (var (step, commands) in Scripts)
        {
            List<ToolResult> results = [];
            foreach (var (command, input) in commands)
            {
                results.Add(await RunAsync(command, schema, input));
            }

            await RecordAsync(step, string.Concat(results.Select(static result => result.Error)), results);
        }
    }

    private async Task SerializeAsync(string references)
    {
        string source = Path.GetDirectoryName(executable)!;
        string folder = Directory.CreateDirectory(Path.Combine(broker.Directory, "program")).FullName;
        foreach (string assembly in Directory.GetFiles(source, "*.dll"))
        {
            File.CreateSymbolicLink(Path.Combine(folder, Path.GetFileName(assembly)), assembly);
        }

        string program = Path.Combine(folder, "Serializing.dll");
        await File.WriteAllBytesAsync(program, ProgramCompiler.CompileAgainst(references, "Serializing", ("Serializing.cs", Serializing)));
        string runtime = Path.Combine(source, "barnabas.runtimeconfig.json");
        ToolResult result = (await Tool.RunAsync("dotnet", ["exec", "--runtimeconfig", runtime, program, broker.Bootstrap], bound: Bound)).Succeeded();
        foreach (string[] step in result.Error.Split("# ").Skip(1).Select(static part => part.Split('\n', 2)))
        {
            await RecordAsync(step[0], step[1], []);
        }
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
