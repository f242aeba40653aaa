using System.Text.RegularExpressions;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.SecureClusters;

/// <summary>Three processes from <c>cluster init</c>, and a topic whose records are known.</summary>
internal sealed class RepairSite : IAsyncDisposable
{
    private const int PortsPerNode = 4;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    private readonly TemporaryDirectory _home = new();
    private readonly Dictionary<int, RealTool> _nodes = [];
    private readonly int _firstPort = Ports.NextRow(3 * PortsPerNode);
    private readonly List<string> _records = [];
    private readonly List<string> _mounts = [];

    /// <summary>The release that nodes run from their next start on.</summary>
    public string Executable { get; set; } = RealTool.Executable;

    /// <summary>Lines for each node's file, which is otherwise unchanged.</summary>
    public string[] Settings { get; init; } = [];

    public string Root => _home.Combine("prod");

    public string ClusterId => File.ReadAllText(Path.Combine(Root, "authority", "cluster-id")).Trim();

    public string Admin => AdminOf(_nodes.Keys);

    public RealTool this[int node] => _nodes[node];

    public static async Task<string> RunAsync(string tool, string arguments, string input = "") =>
        (await OurTool.RunAsync(tool, arguments, input)).Succeeded().Out;

    public string AdminOf(params IEnumerable<int> nodes) =>
        $"--bootstrap-server {string.Join(',', nodes.Select(AddressOf))} --command-config {Path.Combine(Root, "admin.properties")}";

    public string FileOf(int node) => Path.Combine(Root, $"node-{node}", "server.properties");

    public string DataOf(int node) => Path.Combine(Root, $"node-{node}", "data");

    public async Task CreateAsync(int? diskMegabytes = null, bool hasBackup = false)
    {
        await RunAsync("cluster", $"init {Root} --hosts {AddressOf(1)},{AddressOf(2)},{AddressOf(3)}");
        for (int node = 1; node <= 3 && diskMegabytes is { } size; node++)
        {
            await MountAsync(DataOf(node), size);
        }

        for (int node = 1; node <= 3 && hasBackup; node++)
        {
            var store = new Uri(Directory.CreateDirectory(_home.Combine("backup")).FullName);
            await File.AppendAllTextAsync(FileOf(node), $"\nbarnabas.remote.storage.url={store}\n");
        }

        for (int node = 1; node <= 3; node++)
        {
            await File.AppendAllLinesAsync(FileOf(node), Settings);
        }

        await StartAsync(1, 2, 3);
        await RunAsync("topics", $"{Admin} --create --topic orders --replica-assignment 3:2:1");
        await WriteAsync();
    }

    public RealTool Launch(int node) => _nodes[node] = RealTool.StartCommand(Executable, ["server", "start", FileOf(node)]);

    public async Task RestartAsync(int node)
    {
        await RunAsync("can-stop", $"{Admin} --node {node} --wait 2m");
        _nodes[node].Terminate();
        await _nodes[node].EndAsync();
        await _nodes[node].DisposeAsync();
        await StartAsync(node);
    }

    public Task StartAsync(params int[] nodes) => Task.WhenAll(nodes.Select(node => Launch(node).SeeAsync("Barnabas listens on")));

    /// <summary>Kills the nodes, and takes the proof that they have lost nothing, as a power failure does.</summary>
    public async Task CutPowerAsync(params int[] nodes)
    {
        await Task.WhenAll(nodes.Select(node => _nodes[node].DisposeAsync().AsTask()));
        foreach (int node in nodes)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(_nodes[node].Output);
            _nodes.Remove(node);
            string id = Regex.Match(File.ReadAllText(Path.Combine(DataOf(node), "meta.properties")), @"directory.id=(\S+)").Groups[1].Value;
            Array.ForEach(Directory.GetFiles("/dev/shm", $"barnabas-ends-*{id}*"), File.Delete);
        }
    }

    public Task ReplaceNodeAsync(int node)
    {
        Directory.Delete(Path.GetDirectoryName(FileOf(node))!, recursive: true);
        return RunAsync("cluster", $"add-node {Root} --replace {node}");
    }

    public Task ReplaceDiskAsync(int node, string flags)
    {
        Directory.Delete(DataOf(node), recursive: true);
        return FormatAsync(node, flags);
    }

    public async Task FormatAsync(int node, string flags) =>
        (await RealTool.RunAsync($"storage format -t {ClusterId} -c {FileOf(node)} {flags}".TrimEnd())).Succeeded();

    public async Task ReplayJournalAsync(int node) =>
        (await RealTool.RunAsync($"storage replay-journal -c {FileOf(node)}")).Succeeded();

    public Task<ToolResult> RecoverAsync(int node) => RealTool.RunAsync($"storage recover-quorum -c {FileOf(node)} --execute");

    public Task ResumeRetentionAsync() => RunAsync("configs", $"{Admin} --alter --broker-defaults --delete-config barnabas.log.cleanup.paused");

    public Task<ToolResult> RestoreAsync(int node, string clusterId, string flags)
    {
        string password = Regex.Match(File.ReadAllText(Path.Combine(Root, "admin.properties")), "password=\"([^\"]+)").Groups[1].Value;
        return OurTool.RunAsync(
            "restore", $"--config {FileOf(node)} --cluster-id {clusterId} --add-scram SCRAM-SHA-512=[name=admin,password={password}] {flags}".TrimEnd());
    }

    public Task UntilBackedUpAsync() => UntilShownAsync("restore", $"--config {FileOf(1)} --verify", "The backup has all records");

    public async Task<ToolResult> DeleteRecordsAsync(string topic, long offset)
    {
        string file = _home.Combine("offsets.json");
        await File.WriteAllTextAsync(file, $$"""{"version":1, "partitions":[{"topic":"{{topic}}", "partition":0, "offset":{{offset}}}]}""");
        return await OurTool.RunAsync("delete-records", $"{Admin} --offset-json-file {file}");
    }

    /// <summary>Checks that the status shows no problem, that all records are there, and that writes go on when one more node dies.</summary>
    public async Task RequireWholeAsync(int victim)
    {
        // Earlier releases cannot report their problems.
        if (Executable == RealTool.Executable)
        {
            await UntilShownAsync("cluster status", "", @"No problems\.");
        }

        await UntilShownAsync("topics", "--describe --topic orders", @"Isr: \d,\d,\d");
        await UntilShownAsync("metadata-quorum", "describe --status", "CurrentVoters:(.*\"id\"){3}");
        await Poll.UntilAsync("the replacements vote", Bound, () => !_nodes.Keys.Any(node => File.Exists(Path.Combine(DataOf(node), "replaces-lost-node"))));
        await RequireRecordsAsync();
        await CutPowerAsync(victim);
        await WriteAsync();
        await RequireRecordsAsync();
    }

    public async Task WriteAsync()
    {
        string[] records = [.. Enumerable.Range(_records.Count, 100).Select(static number => $"order {number}")];
        await RunAsync("console-producer", $"{Admin} --topic orders --message-send-max-retries 1000 --request-timeout-ms 30000", string.Join('\n', records) + "\n");
        _records.AddRange(records);
    }

    public async Task RequireRecordsAsync()
    {
        Assert.Equal($"orders:0:{_records.Count}", (await RunAsync("get-offsets", $"{Admin} --topic orders")).Trim());
        string read = await RunAsync("console-consumer", $"{Admin} --topic orders --partition 0 --offset 0 --max-messages {_records.Count}");
        Assert.Equal(_records, read.TrimEnd().Split('\n'));
    }

    public async Task UntilShownAsync(string command, string arguments, string pattern)
    {
        string[] words = OurTool.Words($"{command} {Admin} {arguments}".TrimEnd());
        ToolResult? last = null;
        try
        {
            await Poll.UntilAsync($"{command} shows {pattern}", Bound, IsShownAsync, everyMilliseconds: 1000);
        }
        catch (TimeoutException timeout)
        {
            throw new TimeoutException($"{timeout.Message} It printed: {last?.Out}{last?.Error}");
        }

        async Task<bool> IsShownAsync()
        {
            last = await OurTool.RunAsync(words[0], words[1..], "");
            return Regex.IsMatch(last.Out, pattern);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await CutPowerAsync([.. _nodes.Keys]);
        foreach (string path in _mounts)
        {
            (await Tool.RunAsync("umount", [path])).Succeeded();
        }

        _home.Dispose();
    }

    private async Task MountAsync(string path, int megabytes)
    {
        var formatted = Directory.GetFiles(path).ToDictionary(static file => file, File.ReadAllBytes);
        var mounted = await Tool.RunAsync("mount", ["-t", "tmpfs", "-o", $"size={megabytes}m", "tmpfs", path]);
        Assert.SkipUnless(mounted.ExitCode == 0, $"Mounting a tmpfs is not allowed: {mounted.Error.Trim()}");
        _mounts.Add(path);
        foreach (var (file, bytes) in formatted)
        {
            await File.WriteAllBytesAsync(file, bytes);
        }
    }

    private string AddressOf(int node) => $"127.0.0.1:{_firstPort + ((node - 1) * PortsPerNode)}";
}
