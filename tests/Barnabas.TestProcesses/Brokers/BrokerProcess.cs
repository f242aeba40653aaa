using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Barnabas.Tests.Processes;

/// <summary>
/// One broker process on free ports of 127.0.0.1 and a directory of its own: started, stopped, killed and started again by a test, which owns
/// it. <see cref="StartAsync()"/> returns once the broker answers and has registered itself. Disposing kills what still runs and removes
/// the directory where this object made it.
/// </summary>
public sealed class BrokerProcess : IAsyncDisposable
{
    public const int ShortSessionMs = 3000;

    public const string ClusterId = "4L6g3nShT-eMCtK--X86sw";

    private static readonly TimeSpan StartBound = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan StopBound = TimeSpan.FromSeconds(60);

    private readonly bool _ownsDirectory;
    private readonly List<(string Key, string? Value)> _settings;
    private readonly StringBuilder _log = new();
    private Process? _process;

    /// <param name="kind">Whose broker.</param>
    /// <param name="directory">Where data and configuration are; null makes a temporary directory.</param>
    /// <param name="settings">Keys of server.properties beside (or instead of) those that every broker here gets.</param>
    public BrokerProcess(BrokerKind kind, string? directory = null, params (string Key, string Value)[] settings)
    {
        Kind = kind;
        _ownsDirectory = directory is null;
        Directory = directory ?? System.IO.Directory.CreateTempSubdirectory("barnabas-test-").FullName;
        Port = Ports.Next();
        _settings = [.. settings];
    }

    /// <summary>For brokers that are killed: Apache Kafka's controller does not take one back before the session of its last life has ended.</summary>
    public static (string Key, string Value)[] ShortSessions { get; } = [("broker.session.timeout.ms", $"{ShortSessionMs}"), ("broker.heartbeat.interval.ms", "500")];

    /// <summary>May change between two starts.</summary>
    public BrokerKind Kind { get; set; }

    public int Port { get; init; }

    public int ControllerPort { get; } = Ports.Next();

    /// <summary>How many files and connections the process may have open, if not as many as this one.</summary>
    public int? OpenFiles { get; init; }

    /// <summary>The command line that starts our executable, if not the one of this build. May change between two starts.</summary>
    public string[]? Command { get; set; }

    /// <summary>False passes the settings to our executable as flags, so that it uses the defaults that a container has.</summary>
    public bool HasConfigurationFile { get; init; } = true;

    /// <summary>The heap of Apache Kafka, as in -Xmx.</summary>
    public string JavaHeap { get; init; } = "512m";

    /// <summary>Further flags for the JVM of Apache Kafka.</summary>
    public List<string> JavaFlags { get; } = [];

    /// <summary>Where the process is, if not in the network of this machine.</summary>
    public NetworkNamespace? Network { get; init; }

    public string Bootstrap => $"127.0.0.1:{Port}";

    public string Directory { get; }

    public string DataDirectory => _settings.FirstOrDefault(s => s.Key == "log.dirs").Value ?? Path.Combine(Directory, "data");

    public int Pid => _process?.Id ?? throw new InvalidOperationException("The broker does not run.");

    public bool IsAlive => _process is { HasExited: false };

    /// <summary>What the broker has printed so far, over all its starts.</summary>
    public string Log
    {
        get
        {
            lock (_log)
            {
                return _log.ToString();
            }
        }
    }

    /// <summary>Resident bytes of the process.</summary>
    public long ResidentBytes
    {
        get
        {
            long pages = long.Parse(File.ReadAllText($"/proc/{Pid}/statm").Split(' ')[1]);
            return pages * Environment.SystemPageSize;
        }
    }

    public static async Task<BrokerProcess> StartAsync(BrokerKind kind, params (string Key, string Value)[] settings)
    {
        var broker = new BrokerProcess(kind, null, settings);
        await broker.StartAsync();
        return broker;
    }

    public string PartitionDirectory(string topic, int partition) => Path.Combine(DataDirectory, $"{topic}-{partition}");

    /// <summary>Whether the node is only a controller, which clients do not talk to.</summary>
    private bool IsController => _settings.Exists(static setting => setting == ("process.roles", "controller"));

    /// <summary>Changes a key of server.properties for the next start.</summary>
    public void Set(string key, string value) => _settings.Add((key, value));

    /// <summary>Removes a key of server.properties for the next start.</summary>
    public void Unset(string key) => _settings.Add((key, null));

    /// <summary>Formats the data directory, which our nodes of a cluster need before their first start. Apache's are always formatted when they start.</summary>
    public async Task FormatAsync(params string[] flags)
    {
        if (Kind == BrokerKind.Barnabas)
        {
            (await Tool.RunAsync(Executable(), ["storage", "format", "-t", ClusterId, "-c", WriteConfiguration(), .. flags])).Succeeded();
        }
    }

    /// <summary>The step that other software needs after one of our nodes was killed. Does nothing after a clean stop.</summary>
    public async Task ReplayJournalAsync()
    {
        string[] settings = ["--override", $"log.dirs={DataDirectory}"];
        (await Tool.RunAsync(Executable(), ["storage", "replay-journal", .. settings])).Succeeded();
    }

    /// <summary>Runs one of our tools with this node's configuration file as <c>--command-config</c>.</summary>
    public Task<ToolResult> ToolAsync(string tool, params string[] arguments) =>
        Tool.RunAsync(Executable(), [tool, "--command-config", WriteConfiguration(), .. arguments]);

    public async Task StartAsync()
    {
        if (IsAlive)
        {
            throw new InvalidOperationException("The broker runs already.");
        }

        string configuration = WriteConfiguration();
        string[] settings = HasConfigurationFile
            ? [configuration]
            : [.. File.ReadLines(configuration).SelectMany(static line => new[] { "--override", line })];
        var start = Kind != BrokerKind.Barnabas ? await DescribeApacheAsync(configuration, Kind.Version())
            : new ProcessStartInfo(Command?[0] ?? Executable(), [.. Command?[1..] ?? [], "server", "start", .. settings]);
        if (OpenFiles is { } limit)
        {
            start = new ProcessStartInfo("sh", ["-c", $"ulimit -n {limit}; exec \"$0\" \"$@\"", start.FileName, .. start.ArgumentList]);
        }

        if (Network is { } network)
        {
            string[] words = network.Enter([start.FileName, .. start.ArgumentList]);
            start = new ProcessStartInfo(words[0], words[1..]);
        }

        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process?.Dispose();
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => Note(line.Data);
        _process.ErrorDataReceived += (_, line) => Note(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _process.StandardInput.Close();
        await Poll.UntilAsync($"{Kind} on port {Port} answers", StartBound, async () =>
        {
            if (!IsAlive)
            {
                throw new InvalidOperationException($"{Kind} ended with {_process.ExitCode} instead of starting:\n{Tail()}");
            }

            // Apache Kafka's controller does not say when it is ready, and its brokers wait for it.
            return IsController ? Kind != BrokerKind.Barnabas || Log.Contains(" started in ", StringComparison.Ordinal) : await BrokerProbe.AnswersAsync(Port, NewClient);
        });
    }

    /// <summary>For a connection to the process.</summary>
    public TcpClient NewClient() => Network?.NewClient() ?? new TcpClient();

    /// <summary>SIGTERM, and waits for the end of the process.</summary>
    public async Task StopAsync()
    {
        var process = Running();
        Signal.SendTerminate(process.Id);
        await AwaitEndAsync(process);
    }

    /// <summary>SIGKILL, and waits for the end of the process.</summary>
    public async Task KillAsync()
    {
        var process = Running();
        process.Kill();
        await AwaitEndAsync(process);
    }

    /// <summary>SIGSTOP: connections stay open, and nobody answers.</summary>
    public Task FreezeAsync()
    {
        Signal.SendStop(Running().Id);
        return Task.CompletedTask;
    }

    public Task WakeAsync()
    {
        Signal.SendContinue(Running().Id);
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        if (IsAlive)
        {
            await KillAsync();
        }

        _process?.Dispose();
        if (_ownsDirectory)
        {
            System.IO.Directory.Delete(Directory, recursive: true);
        }
    }

    private Process Running() => IsAlive ? _process! : throw new InvalidOperationException($"The broker does not run. Its last words:\n{Tail()}");

    private static async Task AwaitEndAsync(Process process)
    {
        using var deadline = new CancellationTokenSource(StopBound);
        try
        {
            await process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw new TimeoutException($"The broker did not end within {StopBound.TotalSeconds} s of SIGTERM.");
        }
    }

    private void Note(string? line)
    {
        if (line is null)
        {
            return;
        }

        lock (_log)
        {
            _log.AppendLine(line);
        }
    }

    private string Tail()
    {
        string log = Log;
        return log[Math.Max(0, log.Length - 3000)..];
    }

    public string WriteConfiguration()
    {
        string onlyVoter = $"1@127.0.0.1:{ControllerPort}";
        var values = new Dictionary<string, string?>
        {
            ["process.roles"] = "broker,controller",
            ["node.id"] = "1",
            ["controller.quorum.voters"] = onlyVoter,
            ["listeners"] = $"PLAINTEXT://127.0.0.1:{Port},CONTROLLER://127.0.0.1:{ControllerPort}",
            ["advertised.listeners"] = $"PLAINTEXT://127.0.0.1:{Port}",
            ["controller.listener.names"] = "CONTROLLER",
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            ["log.dirs"] = Path.Combine(Directory, "data"),
            ["offsets.topic.replication.factor"] = "1",
            ["transaction.state.log.replication.factor"] = "1",
            ["transaction.state.log.min.isr"] = "1",
            ["group.initial.rebalance.delay.ms"] = "0",
            // The records of many tests are from 1970: half a minute after the start retention would delete them. To keep them by log.retention.ms would show in the answers.
            ["log.initial.task.delay.ms"] = "86400000",
        };
        foreach (var (key, value) in _settings)
        {
            values[key] = value;
        }

        // The nodes of a cluster may be of either kind, so all get Apache Kafka's defaults for replicas.
        if (values["controller.quorum.voters"] != onlyVoter)
        {
            values.TryAdd("default.replication.factor", "1");
            values.TryAdd("min.insync.replicas", "1");
        }

        string path = Path.Combine(Directory, "server.properties");
        File.WriteAllLines(path, values.Where(static pair => pair.Value is not null).Select(pair => $"{pair.Key}={pair.Value}"));
        return path;
    }

    /// <summary>An executable to test in place of this build's, such as the native one.</summary>
    public static string? OtherExecutable { get; } =
        Environment.GetEnvironmentVariable("BARNABAS_EXECUTABLE") is { Length: > 0 } path ? Path.GetFullPath(path, Repository.Root) : null;

    public static string Executable()
    {
        string flavour = new DirectoryInfo(AppContext.BaseDirectory).Name;
        string executable = OtherExecutable ?? Path.Combine(Repository.Root, "artifacts", "bin", "Barnabas.Cli", flavour, "barnabas");
        if (!File.Exists(executable))
        {
            throw new InvalidOperationException($"{executable} is not built.");
        }

        return executable;
    }

    private async Task<ProcessStartInfo> DescribeApacheAsync(string configuration, string version)
    {
        ApacheKafka.Require(version);
        string[] directories = DataDirectory.Split(',');
        if (!File.Exists(Path.Combine(directories[0], "meta.properties")) && !_settings.Contains(("process.roles", null)))
        {
            int node = int.Parse(_settings.LastOrDefault(static setting => setting.Key == "node.id").Value ?? "1", CultureInfo.InvariantCulture);
            if (directories.Length == 1)
            {
                await ApacheFormat.FormatAsync(version, configuration, node, DataDirectory);
            }
            else
            {
                (await Tool.JavaAsync("storage", $"format -t {ClusterId} -c {configuration}", version: version)).Succeeded();
            }
        }

        List<string> command = [.. await JavaCommand.DescribeAsync(version, JavaHeap, "kafka.Kafka", configuration)];

        // The last of two flags counts.
        command.InsertRange(command.IndexOf("-cp"), JavaFlags);
        return new ProcessStartInfo("java", command);
    }
}
