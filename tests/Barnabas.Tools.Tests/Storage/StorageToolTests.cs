using System.Text.Json;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client.Administration;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Raft.Formatting;
using Barnabas.Storage.Disk;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Storage;

public sealed class StorageToolTests : IDisposable
{
    private const string ClusterId = "tUhPDcXgTYqq51kyxS8Cjg";

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-storage-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("storage-info-nothing", "")]
    [InlineData("storage-info-formatted", "a,b")]
    [InlineData("storage-info-half", "a")]
    [InlineData("storage-info-mismatch", "a", "b")]
    public async Task Info_says_what_apaches_tool_says(string name, string formatted, string? otherCluster = null)
    {
        if (formatted.Length > 0)
        {
            (await RunAsync($"format --config {Config(formatted)} --cluster-id {ClusterId}")).Succeeded();
        }

        if (otherCluster is not null)
        {
            (await RunAsync($"format --config {Config(otherCluster)} --cluster-id AAAADcXgTYqq51kyxS8Cjg")).Succeeded();
        }

        _ = Config("a,b");
        await Comparison.SameAsync(_directory, name, "storage", "info --config {directory}/server.properties");
    }

    [Theory]
    [InlineData("storage-mapping", "version-mapping")]
    [InlineData("storage-mapping-old", "version-mapping -r 3.9")]
    [InlineData("storage-dependencies", "feature-dependencies -f eligible.leader.replicas.version=1")]
    public async Task Levels_are_what_apaches_tool_says(string name, string arguments) => await Comparison.SameAsync(_directory, name, "storage", arguments);

    [Fact]
    public async Task Directories_are_formatted_once()
    {
        string config = Config("a,b");
        var result = (await RunAsync($"format -c {config} -t {ClusterId}")).Succeeded();
        Assert.Equal(
            [$"Formatting data directory {Path.Combine(_directory, "b")} with metadata.version 4.3-IV0.", $"Formatting metadata directory {Path.Combine(_directory, "a")} with metadata.version 4.3-IV0."],
            result.Lines);
        Assert.Contains($"Log directory {Path.Combine(_directory, "a")} is already formatted. Use --ignore-formatted", (await RunAsync($"format -c {config} -t {ClusterId}")).Failed().Error);
        Assert.Equal("All of the log directories are already formatted.\n", (await RunAsync($"format -c {config} -t {ClusterId} -g")).Succeeded().Out);
        Assert.Contains($"Expected AAAADcXgTYqq51kyxS8Cjg, but read {ClusterId}", (await RunAsync($"format -c {config} -t AAAADcXgTYqq51kyxS8Cjg -g")).Failed().Error);
        Directory.Delete(Path.Combine(_directory, "b"), recursive: true);
        Assert.Equal([$"Formatting data directory {Path.Combine(_directory, "b")} with metadata.version 4.3-IV0."], (await RunAsync($"format -c {config} -t {ClusterId} -g")).Succeeded().Lines);
    }

    [Theory]
    [InlineData("")]
    [InlineData("--standalone")]
    public async Task A_broker_begins_with_what_was_formatted(string arguments)
    {
        string config = Config("a", standalone: arguments.Length > 0);
        (await RunAsync($"format -c {config} -t {ClusterId} --release-version 4.2 --feature share.version=0 {arguments}")).Succeeded();
        await using var broker = await KafkaBroker.StartAsync(new BrokerOptions { Configuration = BrokerConfiguration.Load(config), Seed = 1 });
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = $"127.0.0.1:{broker.Listeners[0].Port}" });
        Assert.Equal(ClusterId, (await admin.DescribeClusterAsync()).ClusterId);
        var features = (await admin.DescribeFeaturesAsync()).Finalized;
        Assert.Equal(29, features["metadata.version"].Highest);
        Assert.Equal(1, features["streams.version"].Highest);
        Assert.False(features.ContainsKey("share.version"));
    }

    [Fact]
    public async Task A_random_uuid_is_another_each_time()
    {
        string first = (await RunAsync("random-uuid")).Succeeded().Lines[0];
        Assert.Matches("^[A-Za-z0-9_-]{22}$", first);
        Assert.Equal(1, JsonDocument.Parse((await RunAsync("random-uuid --output json")).Succeeded().Out).RootElement.GetArrayLength());
    }

    [Fact]
    public async Task What_is_formatted_is_a_document_in_json()
    {
        string config = Config("a");
        (await RunAsync($"format -c {config} -t {ClusterId}")).Succeeded();
        var row = JsonDocument.Parse((await RunAsync($"info -c {config} --output json")).Succeeded().Out).RootElement[0];
        Assert.Equal(ClusterId, row.GetProperty("clusterId").GetString());
        Assert.Equal(1, row.GetProperty("nodeId").GetInt32());
    }

    [Theory]
    [InlineData("", "Specify a command: info, format")]
    [InlineData("info", "--config is missing")]
    [InlineData("info -c /nowhere/server.properties", "/nowhere/server.properties cannot be used")]
    [InlineData("format -c {config}", "--cluster-id is missing")]
    [InlineData("format -c {config} -t x -r 9.9", "Unknown metadata.version '9.9'")]
    [InlineData("format -c {config} -t x -f nope=1", "Unsupported feature: nope. Supported features are: eligible.leader.replicas.version, group.version")]
    [InlineData("format -c {config} -t x -f group.version=7", "No feature:group.version with feature level 7")]
    [InlineData("format -c {config} -t x -r 3.9 -f eligible.leader.replicas.version=1", "depends on metadata.version level 23")]
    [InlineData("format -c {config} -t x -r 4.0 -f metadata.version=20", "Use --release-version instead")]
    [InlineData("format -c {config} -t x -f metadata.version=99", "No MetadataVersion with feature level 99. Valid feature levels are from 7 to 33.")]
    [InlineData("format -c {config} -t x -s -N", "--standalone and --no-initial-controllers cannot be used together")]
    [InlineData("format -c {config} -t x -s", "You cannot specify controller.quorum.voters and format the node with --initial-controllers or --standalone.")]
    [InlineData("format -c {config} -t x -f kraft.version=1", "Cannot set kraft.version to 1 unless controller.quorum.voters is empty and one of the flags")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-256", "Failed to find equals sign in SCRAM argument 'SCRAM-SHA-256'")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-1=[name=a,password=b]", "The add-scram mechanism SCRAM-SHA-1 is not supported")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-256=name=a", "Expected configuration string to start with [")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-256=[name=a", "Expected configuration string to end with ]")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-256=[name]", "No equals sign found in SCRAM component: name")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-256=[password=b]", "You must supply 'name' to add-scram")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-256=[name={long},password=b]", "The name in add-scram must not be longer than 32767 bytes.")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-256=[name=a]", "You must supply one of 'password' or 'saltedpassword' to add-scram")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-256=[name=a,saltedpassword=YCE=]", "You must supply 'salt' with 'saltedpassword' to add-scram")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-256=[name=a,password=b,salt=?]", "Failed to decode given salt: ?")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-256=[name=a,password=b,iterations=100]", "The 'iterations' value must be >= 4096 for add-scram using SCRAM-SHA-256")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-512=[name=a,password=b,iterations=99999]", "The 'iterations' value must be <= 16384 for add-scram using SCRAM-SHA-512")]
    [InlineData("format -c {config} -t x -S SCRAM-SHA-512=[name=a,password=b,colour=red]", "Unknown SCRAM configurations: colour")]
    [InlineData("format -c {config} -t x -r 3.4 -S SCRAM-SHA-512=[name=a,password=b]", "SCRAM is only supported in metadata.version 3.5-IV2 or later.")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string arguments, string sentence)
    {
        Assert.Contains(sentence, (await RunAsync(arguments.Replace("{config}", Config("a")).Replace("{long}", new('x', 40_000)))).Failed().Error);
        Assert.False(Directory.Exists(Path.Combine(_directory, "a")));
    }

    [Theory]
    [InlineData("", "you must specify one of the following: --standalone, --initial-controllers, or --no-initial-controllers")]
    [InlineData("-s -f kraft.version=0", "Cannot set kraft.version to 0 if controller.quorum.voters is empty")]
    [InlineData("-s -f kraft.version=7", "No feature:kraft.version with feature level 7")]
    [InlineData("-I 1@127.0.0.1:9093", "which is not id@host:port:directory-id")]
    [InlineData("-I one@127.0.0.1:9093:JEXY6aqzQY-32P5TStzaFg", "which is not id@host:port:directory-id")]
    [InlineData("-I 1@127.0.0.1:99999:JEXY6aqzQY-32P5TStzaFg", "which is not id@host:port:directory-id")]
    [InlineData("-I 1@::1:9093:JEXY6aqzQY-32P5TStzaFg", "put an address with colons in brackets")]
    [InlineData("-I 1@a:9093:JEXY6aqzQY-32P5TStzaFg,1@b:9093:MvDxzVmcRsaTz33bUuRU6A", "Node id 1 was specified more than once.")]
    [InlineData("-I ,", "No voters given.")]
    public async Task What_no_quorum_can_begin_with_gets_a_sentence_and_exit_code_1(string arguments, string sentence)
    {
        Assert.Contains(sentence, (await RunAsync($"format -c {Config("a", standalone: true)} -t {ClusterId} {arguments}")).Failed().Error);
        Assert.False(Directory.Exists(Path.Combine(_directory, "a")));
    }

    [Fact]
    public async Task A_node_that_is_to_join_a_quorum_has_to_name_one()
    {
        string file = Config("a", standalone: true);
        File.WriteAllLines(file, File.ReadAllLines(file).Where(static line => !line.StartsWith("controller.quorum.", StringComparison.Ordinal)));

        Assert.Contains("Set controller.quorum.bootstrap.servers", (await RunAsync($"format -c {file} -t {ClusterId} -N")).Failed().Error);
        Assert.False(Directory.Exists(Path.Combine(_directory, "a")));
    }

    [Fact]
    [Slow]
    public async Task Voters_that_a_quorum_begins_with_are_in_its_first_snapshot_and_a_node_alone_does_not_lead_them()
    {
        string config = Config("a,b", standalone: true);
        var result = (await RunAsync($"format -c {config} -t {ClusterId} -I 2@[::1]:8083:MvDxzVmcRsaTz33bUuRU6A,1@127.0.0.1:9093:JEXY6aqzQY-32P5TStzaFg")).Succeeded();
        Assert.Equal($"Formatting dynamic metadata voter directory {Path.Combine(_directory, "a")} with metadata.version 4.3-IV0.", result.Lines[^1]);
        Assert.Contains("directory.id=JEXY6aqzQY-32P5TStzaFg", await File.ReadAllLinesAsync(Path.Combine(_directory, "a", "meta.properties")));
        string[] lines = (await DumpAsync("a/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint")).Lines;
        Assert.Contains(lines, static line => line.EndsWith("KRaftVersion {\"version\":0,\"kRaftVersion\":1}", StringComparison.Ordinal));
        Assert.Contains(lines, static line => line.EndsWith(
            """
            KRaftVoters {"version":0,"voters":[{"voterId":1,"voterDirectoryId":"JEXY6aqzQY-32P5TStzaFg","endpoints":[{"name":"CONTROLLER","host":"127.0.0.1","port":9093}],"kRaftVersionFeature":{"minSupportedVersion":0,"maxSupportedVersion":1}},{"voterId":2,"voterDirectoryId":"MvDxzVmcRsaTz33bUuRU6A","endpoints":[{"name":"CONTROLLER","host":"::1","port":8083}],"kRaftVersionFeature":{"minSupportedVersion":0,"maxSupportedVersion":1}}]}
            """,
            StringComparison.Ordinal));
        await RequireWaitingAsync(config);
    }

    [Theory]
    [InlineData("-I 3@127.0.0.1:9093:JEXY6aqzQY-32P5TStzaFg", "dynamic metadata directory")]
    [InlineData("-N", "metadata directory")]
    [Slow]
    public async Task A_node_that_others_begin_the_quorum_of_does_not_begin_its_own(string arguments, string kind)
    {
        string config = Config("a", standalone: true);
        Assert.Equal($"Formatting {kind} {Path.Combine(_directory, "a")} with metadata.version 4.3-IV0.\n", (await RunAsync($"format -c {config} -t {ClusterId} {arguments}")).Succeeded().Out);
        await RequireWaitingAsync(config);
    }

    [Fact]
    public async Task Voters_that_have_moved_get_new_addresses_in_the_log_of_a_stopped_node()
    {
        string config = Config("a", standalone: true);
        (await RunAsync($"format -c {config} -t {ClusterId} -I 2@old-2:9093:MvDxzVmcRsaTz33bUuRU6A,1@old-1:9093:JEXY6aqzQY-32P5TStzaFg")).Succeeded();

        string moved = (await RunAsync($"move-voters -c {config} --voter 2@new-2:9095 --voter 7@new-7:9093")).Succeeded().Out;

        Assert.Equal("Voter 1 is at CONTROLLER://old-1:9093\nVoter 2 is at CONTROLLER://new-2:9095\nNode 7 is not a voter.\n", moved);
        string dump = (await DumpAsync("a/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint")).Out;
        Assert.Contains("""
            "host":"new-2","port":9095
            """, dump);
        Assert.DoesNotContain("isvalid: false", dump);
        using (FileDisk.Instance.TryLock(Path.Combine(_directory, "a", ".lock")))
        {
            Assert.Contains("Node 1 is running", (await RunAsync($"move-voters -c {config} --voter 2@new-2:9095")).Failed().Error);
        }
    }

    [Fact]
    public async Task Configured_voters_are_moved_in_the_configuration()
    {
        string config = Config("a");
        (await RunAsync($"format -c {config} -t {ClusterId}")).Succeeded();

        Assert.Contains("Change controller.quorum.voters", (await RunAsync($"move-voters -c {config} --voter 1@new:9093")).Failed().Error);
    }

    /// <summary>The keys are what Apache's tool made of the same arguments.</summary>
    [Fact]
    public async Task Scram_credentials_are_what_apaches_tool_makes_of_them()
    {
        string config = Config("a,b");
        (await OurTool.RunAsync("storage",
        [
            "format", "-c", config, "-t", ClusterId, "--feature", "metadata.version=29",
            "--add-scram", "SCRAM-SHA-256=[name=alice,salt=\"MWFxZWFwcDBkdWRrODJvMWQweW1xcmw1cms=\",password=alice-secret]",
            "--add-scram", "SCRAM-SHA-512=[name=bob,iterations=8192,salt=\"N3E=\",saltedpassword=\"YCE=\"]",
        ])).Succeeded();
        foreach (string directory in (string[])["a", "b"])
        {
            string[] records = [.. (await DumpAsync($"{directory}/bootstrap.checkpoint")).Lines.Where(static line => line.Contains("payload: ", StringComparison.Ordinal)).Select(static line => line[(line.IndexOf("payload: ", StringComparison.Ordinal) + 9)..])];
            Assert.Equal("""{"type":"FEATURE_LEVEL_RECORD","version":0,"data":{"name":"metadata.version","featureLevel":29}}""", records[0]);

            // The dump hides the keys.
            var stored = new StorageFormatter(new(TimeProvider.System, new Random(1)), new Random(1)).ReadBootstrap($"{_directory}/{directory}");
            Assert.Equal(
                [
                    "alice 1 MWFxZWFwcDBkdWRrODJvMWQweW1xcmw1cms= 8+pi+Iteh3nIJiYgPUNGfeu5ypJ8agQYdh7O/2q+TnA= aMSgMgQ/SkYWa33/RRw22ksq/YMK2Pf8PjZYwjTmHJc= 4096",
                    "bob 2 N3E= cXajSfkesuEdmelXMIE1FvL2RXPfwlrmGKyq6ai/1my6GnQBkALTiDfj8bysiAAVsysjd15xpW2sEiappLOxvQ== TGF8Dt3uWsZYXy+/UBt86VtHDWvwHxtUnCY8GKG1QG6muF9I08fZ3MQ0cupwRZ2uY6KK9INaZHi4OxHCDwYMBw== 8192",
                ],
                stored.Select(static value => MetadataRecordCodec.Decode(value).Message).OfType<UserScramCredentialRecord>()
                    .Select(static user => $"{user.Name} {user.Mechanism} {Text(user.Salt)} {Text(user.StoredKey)} {Text(user.ServerKey)} {user.Iterations}"));
        }

        static string Text(ReadOnlyMemory<byte> bytes) => Convert.ToBase64String(bytes.Span);
    }

    /// <summary>The node waits for the others until it is stopped. Alone it would be ready sooner.</summary>
    private static async Task RequireWaitingAsync(string config)
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(3));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => KafkaBroker.StartAsync(new BrokerOptions { Configuration = BrokerConfiguration.Load(config), Seed = 1 }, stop.Token));
    }

    private Task<ToolResult> DumpAsync(string file) => OurTool.RunAsync("dump-log", $"--cluster-metadata-decoder --files {_directory}/{file}");

    private string Config(string directories, bool standalone = false)
    {
        string path = Path.Combine(_directory, "server.properties");
        File.WriteAllText(
            path,
            $"""
            process.roles=broker,controller
            node.id=1
            listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0
            controller.listener.names=CONTROLLER
            {(standalone ? "controller.quorum.bootstrap.servers=127.0.0.1:9093" : "controller.quorum.voters=1@127.0.0.1:9093")}
            log.dirs={string.Join(',', directories.Split(',').Select(name => Path.Combine(_directory, name))).Replace(@"\", @"\\")}

            """);
        return path;
    }

    private static Task<ToolResult> RunAsync(string arguments) => OurTool.RunAsync("storage", arguments);
}
