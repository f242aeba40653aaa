using System.Text.Json.Nodes;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Storage;

/// <summary>The offline tools, on the directory of a node that has lost its power.</summary>
[Slow]
public sealed class ReplayJournalToolTests : IDisposable
{
    private const string Segment = "00000000000000000000.log";

    private readonly TemporaryDirectory _home = new();
    private readonly string _address = $"127.0.0.1:{Ports.NextRow(1)}";

    private string Live => _home.Combine("live");

    private string Crashed => _home.Combine("crashed");

    public void Dispose() => _home.Dispose();

    [Fact]
    public async Task The_tools_name_the_journal_until_its_records_are_in_the_segment()
    {
        await CrashAsync();
        Assert.Contains($"{Crashed} has a journal to replay", (await StorageAsync("info", Crashed)).Succeeded().Out);
        ToolResult incomplete = await DumpAsync(Crashed);
        Assert.DoesNotContain("payload: last", incomplete.Out);
        Assert.Contains("may lack acknowledged records. Start the node, or run `barnabas storage replay", incomplete.Error);
        Assert.Empty((await DumpAsync(Crashed, "__cluster_metadata-0")).Error);

        ToolResult replayed = (await OurTool.RunAsync("storage", ["replay-journal", "--override", $"log.dirs={Crashed}"])).Succeeded();

        Assert.Matches(@"^Replayed the journal of .*crashed: [\d,]+ bytes into 1 segment\.\n$", replayed.Out);
        Assert.Equal(File.ReadAllBytes(SegmentIn(Live)), File.ReadAllBytes(SegmentIn(Crashed)));
        Assert.Contains("version=1", File.ReadLines(Path.Combine(Crashed, "meta.properties")));
        Assert.False(File.Exists(Path.Combine(Crashed, ".kafka_cleanshutdown")));
        Assert.DoesNotContain("has a journal", (await StorageAsync("info", Crashed)).Succeeded().Out);
        Assert.Empty((await DumpAsync(Crashed)).Error);
    }

    [Fact]
    public async Task A_running_node_is_refused_and_a_stopped_one_stays_as_it_is()
    {
        await using (await StartAsync(Live))
        {
            await WriteAsync("first", "last");

            Assert.Contains("is locked. Nothing was changed", (await StorageAsync("replay-journal", Live)).Failed().Error);

            Assert.NotEmpty(Directory.GetFiles(Live, "journal-*"));
            Assert.DoesNotContain("version=1", File.ReadLines(Path.Combine(Live, "meta.properties")));
            Assert.DoesNotContain("has a journal", (await StorageAsync("info", Live)).Succeeded().Out);
            Assert.Empty((await DumpAsync(Live)).Error);
        }

        var stopped = Contents();
        Assert.Equal($"{Live} has no journal.\n", (await StorageAsync("replay-journal", Live)).Succeeded().Out);
        Assert.Equal(stopped, Contents());

        Dictionary<string, byte[]> Contents() =>
            Directory.GetFiles(Live, "*", SearchOption.AllDirectories).ToDictionary(static path => path, File.ReadAllBytes);
    }

    [Fact]
    public async Task A_partition_that_was_moved_gets_its_records_once_its_disk_is_mounted()
    {
        await CrashAsync();
        string other = _home.Combine("other");
        string unmounted = Directory.CreateDirectory(_home.Combine("unmounted")).FullName;
        File.Copy(Path.Combine(Live, "meta.properties"), Path.Combine(unmounted, "meta.properties"));
        Directory.Move(Path.Combine(Crashed, "orders-0"), Path.Combine(unmounted, "orders-0"));

        ToolResult refused = (await StorageAsync("replay-journal", $"{Crashed},{other}")).Failed();
        Assert.Contains($"Nothing was changed, because {other} has no meta.properties", refused.Error);
        Directory.Move(unmounted, other);
        ToolResult result = (await StorageAsync("replay-journal", $"{Crashed},{other}", "--output", "json")).Succeeded();

        Assert.Equal(1, (int)JsonNode.Parse(result.Out)![0]!["segments"]!);
        Assert.Contains("payload: last", (await DumpAsync(other)).Out);
    }

    [Fact]
    public async Task A_node_that_has_lost_the_guard_with_its_file_asks_for_the_replay_first()
    {
        await CrashAsync();
        File.Delete(Path.Combine(Crashed, "meta.properties"));

        var refusal = await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync(Crashed));

        Assert.Contains("first run `barnabas storage replay-journal`", refusal.Message);
        (await StorageAsync("replay-journal", Crashed)).Succeeded();
        Assert.Contains("payload: last", (await DumpAsync(Crashed)).Out);
    }

    [Fact]
    public async Task Records_without_a_segment_fail_the_command_until_their_file_is_removed()
    {
        await CrashAsync();
        Directory.Move(Path.Combine(Crashed, "orders-0"), _home.Combine("orders-0"));

        ToolResult first = (await StorageAsync("replay-journal", Crashed)).Failed();

        string kept = Assert.Single(Directory.GetFiles(Crashed, "*.skipped"));
        Assert.Contains($"{kept} has records that could not be written", first.Error);
        Assert.Equal(first.Error, (await StorageAsync("replay-journal", Crashed)).Failed().Error);
        File.Delete(kept);
        (await StorageAsync("replay-journal", Crashed)).Succeeded();
    }

    [Fact]
    public async Task The_remedy_of_a_kept_journal_brings_its_records_back()
    {
        await CrashAsync();
        RemoveNotes();
        await using KafkaBroker node = await StartAsync(Crashed);
        var person = new OnCall(_address);
        string kept = Assert.Single(Directory.GetFiles(Crashed, "*.skipped"));
        JsonNode problem = await person.SeesAmongOthersAsync("journal-not-applied", Path.GetFileName(kept));
        await WriteAsync("newer");
        string[] remedy = [.. $"{problem["fix"]}".Split('`')[1].Split(' ').Skip(2).Select(word => word == "FILE" ? kept : word)];

        JsonNode listed = JsonNode.Parse((await OurTool.RunAsync("storage", [.. remedy, "--output", "json"])).Succeeded().Out)![0]!;
        string missing = (await OurTool.RunAsync("storage", [.. remedy, "--partition", "orders-0"])).Succeeded().Out;
        await person.RunAsync("produce orders --input json --keep-partitions", missing);

        Assert.Equal(("orders-0", 2), ($"{listed["partition"]}", (int)listed["missing"]!));
        Assert.Equal("first\nnewer\nsecond\nlast\n", await person.RunAsync("console-consumer --topic orders --partition 0 --offset 0 --max-messages 4"));
    }

    [Fact]
    public async Task Records_of_a_removed_partition_are_saved_as_a_segment()
    {
        await CrashAsync();
        Directory.Delete(Path.Combine(Crashed, "orders-0"), recursive: true);
        (await StorageAsync("replay-journal", Crashed)).Failed();
        string[] read = ["read-journal", "--files", Assert.Single(Directory.GetFiles(Crashed, "*.skipped"))];

        Assert.Contains("unknown.", (await OurTool.RunAsync("storage", read)).Succeeded().Out);
        (await OurTool.RunAsync("storage", [.. read, "--save", _home.Combine("saved")])).Succeeded();

        string segment = Assert.Single(Directory.GetFiles(_home.Combine("saved"), "*", SearchOption.AllDirectories));
        Assert.Contains("payload: last", (await OurTool.RunAsync("dump-log", ["--print-data-log", "--files", segment])).Succeeded().Out);
        Assert.Contains("exists already", (await OurTool.RunAsync("storage", [.. read, "--save", Crashed])).Failed().Error);
        Assert.Contains("no records of orders-0", (await OurTool.RunAsync("storage", [.. read, "--partition", "orders-0"])).Failed().Error);
        Assert.Contains("not named like", (await OurTool.RunAsync("storage", ["read-journal", "--files", segment])).Failed().Error);
    }

    private static string SegmentIn(string directory, string log = "orders-0") => Path.Combine(directory, log, Segment);

    private static async Task<ToolResult> DumpAsync(string directory, string log = "orders-0") =>
        (await OurTool.RunAsync("dump-log", ["--print-data-log", "--files", SegmentIn(directory, log)])).Succeeded();

    /// <summary>As other software does with the notes of release 0.10.0.</summary>
    private void RemoveNotes() => Array.ForEach(Directory.GetFiles(Path.Combine(Crashed, "orders-0"), "*.journal-*"), File.Delete);

    /// <summary>Copies the files of a running node, without the part of the segment that was never synced.</summary>
    private async Task CrashAsync()
    {
        await using KafkaBroker node = await StartAsync(Live);
        await WriteAsync("first");
        long synced = new FileInfo(SegmentIn(Live)).Length;
        await WriteAsync("second", "last");
        string[] files =
        [
            .. Directory.GetFiles(Live, "journal-*"), Path.Combine(Live, "meta.properties"),
            .. Directory.GetFiles(Path.Combine(Live, "orders-0")), SegmentIn(Live, "__cluster_metadata-0"),
        ];
        foreach (string file in files.Where(static file => !file.EndsWith(".tmp", StringComparison.Ordinal)))
        {
            string copy = Path.Combine(Crashed, Path.GetRelativePath(Live, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            await using var from = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            await using FileStream to = File.Create(copy);
            await from.CopyToAsync(to);
            to.SetLength(file == SegmentIn(Live) ? synced : to.Length);
        }
    }

    private async Task WriteAsync(params string[] values)
    {
        (await OurTool.RunAsync("topics", $"--bootstrap-server {_address} --create --if-not-exists --topic orders --partitions 1")).Succeeded();
        foreach (string value in values)
        {
            (await OurTool.RunAsync("console-producer", $"--bootstrap-server {_address} --topic orders", $"{value}\n")).Succeeded();
        }
    }

    private Task<KafkaBroker> StartAsync(string directory) =>
        KafkaBroker.StartAsync(new BrokerOptions { Configuration = BrokerConfiguration.Load(ConfigOf(directory)) });

    private Task<ToolResult> StorageAsync(string command, string directories, params string[] flags) =>
        OurTool.RunAsync("storage", [command, "--config", ConfigOf(directories), .. flags]);

    private string ConfigOf(string directories)
    {
        string path = _home.Combine("server.properties");
        string[] lines = ["node.id=1", $"listeners=PLAINTEXT://{_address}", $"log.dirs={directories.Replace(@"\", @"\\")}"];
        File.WriteAllLines(path, lines);
        return path;
    }
}
