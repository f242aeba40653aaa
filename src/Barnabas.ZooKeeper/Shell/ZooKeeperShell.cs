using System.Text.RegularExpressions;
using Barnabas.Network.Security;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Sessions;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Shell;

/// <summary>
/// <c>zookeeper-shell.sh</c>: runs the command on its command line, or those in its input, and exits with the exit code of the last one. Created for one run.
/// </summary>
internal sealed partial class ZooKeeperShell(TextReader input, TextWriter output, TextWriter error)
{
    private const int NotFound = 127;
    private const int ShownHistory = 11;

    private readonly TextWriter _out = TextWriter.Synchronized(output);
    private readonly List<string> _history = [];
    private volatile bool _printsWatches = true;
    private bool _hasQuit;
    private int _exitCode;

    // Set before the first command.
    private ShellArguments _arguments = null!;
    private ZooKeeperClient? _client;

    /// <summary>Whether the input is interactive, in which case the shell shows a prompt.</summary>
    public bool IsTerminal { get; init; }

    /// <summary>Receives the data of znodes; null for the ordinary output.</summary>
    public TextWriter? Data { get; init; }

    /// <summary>The value of <c>KAFKA_OPTS</c>.</summary>
    public string JavaOptions { get; init; } = "";

    private static IEnumerable<ShellCommand> RemoteCommands => [.. ZnodeCommands.All, .. ServerCommands.All, .. QuotaCommands.All];

    private IEnumerable<ShellCommand> LocalCommands =>
    [
        new("connect", "host:port", "", 0, call => ConnectAsync(call[0] ?? _arguments.Servers)),
        new("history", "", "", 0, _ => _out.WriteLineAsync(string.Join('\n', _history.Select((line, number) => $"{number} - {line}").TakeLast(ShownHistory)))),
        new("printwatches", "on|off", "", 0, PrintWatchesAsync),
        new("quit", "", "", 0, QuitAsync),
        new("redo", "cmdno", "", 1, RedoAsync),
    ];

    private string State => _client!.State switch { KeeperState.SyncConnected => "CONNECTED", KeeperState.Disconnected => "CONNECTING", _ => "CLOSED" };

    public async Task<int> RunAsync(IEnumerable<string> arguments)
    {
        await ReportAsync(async () =>
        {
            _arguments = ShellArguments.Parse(arguments, JavaOptions);
            _out.WriteLine($"Connecting to {_arguments.Servers}");
            if (_arguments.Command.Length == 0)
            {
                // Scripts count these lines.
                _out.WriteLine("Welcome to ZooKeeper!\nJLine support is disabled");
            }

            await ConnectAsync(_arguments.Servers).ConfigureAwait(false);
            await (_arguments.Command.Length > 0 ? ExecuteAsync(_arguments.Command) : ReadCommandsAsync()).ConfigureAwait(false);
        }).ConfigureAwait(false);

        // Only quit closes the session, so an ephemeral znode outlives the command that made it by the timeout.
        _printsWatches = false;
        await (_client?.AbandonAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        return _exitCode;
    }

    /// <summary>Quotes count only at the start of a word, so JSON without spaces needs none.</summary>
    private static string[] Split(string line) => [.. Word().Matches(line).Select(match => match.Groups["word"].Value)];

    private async Task ReadCommandsAsync()
    {
        while (!_hasQuit)
        {
            _out.Write(IsTerminal ? $"[zk: {_arguments.Servers}({State}) {_history.Count}] " : "");
            if (await input.ReadLineAsync().ConfigureAwait(false) is not { } line)
            {
                return;
            }

            if (Split(line) is { Length: > 0 } words)
            {
                _history.Add(line);
                await ReportAsync(() => ExecuteAsync(words)).ConfigureAwait(false);
            }
        }
    }

    private async Task ReportAsync(Func<Task> work)
    {
        try
        {
            await work().ConfigureAwait(false);
        }
        catch (Exception e) when (e is ShellException or SettingException or FormatException)
        {
            error.WriteLine(e.Message);
            _exitCode = (e as ShellException)?.ExitCode ?? 1;
        }
    }

    private async Task ExecuteAsync(string[] words)
    {
        ShellCommand[] all = [.. LocalCommands.Concat(RemoteCommands).OrderBy(known => known.Name, StringComparer.Ordinal)];
        ShellCommand command = Array.Find(all, known => known.Name == words[0]) ?? throw new ShellException(
            $"ZooKeeper -server host:port [-zk-tls-config-file <file>] cmd args\n{string.Concat(all.Select(known => $"\t{known.Usage}\n"))}Command not found: Command not found {words[0]}",
            NotFound);
        await (State == "CLOSED" && RemoteCommands.Contains(command)
            ? _out.WriteLineAsync("Not connected")
            : command.RunAsync(new(command, words.Skip(1)) { Client = _client!, Out = _out, Data = Data ?? _out, Error = error })).ConfigureAwait(false);
        _exitCode = _hasQuit ? _exitCode : _client!.State is KeeperState.AuthFailed or KeeperState.Expired ? 1 : 0;
    }

    private async Task ConnectAsync(string servers)
    {
        var options = new ZooKeeperClientOptions(ConnectString.Parse(servers))
        {
            Threads = Threads.System,
            SessionTimeout = _arguments.Timeout,
            ExpiresWhenUnreachable = true,
            Security = _arguments.Security,
            OnEvent = Show,
        };
        await (_client?.DisposeAsync() ?? default).ConfigureAwait(false);
        (_arguments, _client) = (_arguments with { Servers = servers }, new(options));
        // At a terminal, a short wait keeps the first event from landing behind the prompt.
        TimeSpan timeout = _arguments.WaitsForConnection ? _arguments.Timeout : TimeSpan.FromSeconds(IsTerminal ? 1 : 0);
        await ((Task)_client.Connected).WaitAsync(timeout, options.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_arguments.WaitsForConnection && _client.State != KeeperState.SyncConnected)
        {
            throw new ShellException($"KeeperErrorCode = ConnectionLoss\n{_client.LastFailure}");
        }
    }

    private void Show(WatchedEvent fired)
    {
        if (_printsWatches)
        {
            _out.WriteLine(ShellText.Of(fired));
        }
    }

    private Task PrintWatchesAsync(ShellCall call)
    {
        _printsWatches = call[0] is { } wanted ? wanted == "on" : _printsWatches;
        return call[0] is null ? _out.WriteLineAsync($"printwatches is {(_printsWatches ? "on" : "off")}") : Task.CompletedTask;
    }

    private Task QuitAsync(ShellCall call)
    {
        _hasQuit = true;
        return call.Client.DisposeAsync().AsTask();
    }

    private Task RedoAsync(ShellCall call) =>
        !int.TryParse(call[0], out int number) || number < 0 || number >= _history.Count - 1 ? throw new ShellException("Command index out of range")
        : Split(_history[number]) is ["redo", ..] ? throw new ShellException("No redoing redos")
        : ExecuteAsync(Split(_history[^1] = _history[number]));

    [GeneratedRegex("""("(?<word>[^"]*)"|'(?<word>[^']*)'|(?<word>\S+))""")]
    private static partial Regex Word();
}
