using System.CommandLine;
using System.Runtime.CompilerServices;
using Barnabas.Cli;
using Barnabas.Cli.Processes;
using Barnabas.Cli.ZooKeeper;
using Barnabas.Tools.Running;

// Runs completions of socket operations on the thread that polled them, which takes a third of the CPU time of a hop through the thread pool
// (docs/decisions/0002-plain-sockets.md). The runtime reads this setting once, before the first socket is created. On Linux, listeners then use
// polling threads that are replaced if they get stuck. Other systems have none of those, so a server that writes to disks stays on the thread pool there.
const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";
bool mayServe = args is ["server" or "zookeeper" or "run-class", ..];
if (Environment.GetEnvironmentVariable(InlineCompletions) is null && (OperatingSystem.IsLinux() || !mayServe))
{
    Environment.SetEnvironmentVariable(InlineCompletions, "1");
}

// Logs, exports and scratch files may hold records too, so one rule covers everything that the executable writes.
if (!OperatingSystem.IsWindows())
{
    Posix.CreateFilesWithoutOthers();
}

ProcessOne.ExitOnUnhandledException();
if (!RuntimeFeature.IsDynamicCodeSupported && !OperatingSystem.IsWindows())
{
    Posix.RaiseOpenFileLimit();
}

if (Environment.GetEnvironmentVariable(Daemon.LogVariable) is { Length: > 0 } log)
{
    Daemon.Detach(log);
}

if (args is ["run-class", .. var named])
{
    var run = RunClassArguments.Parse(named);
    if (KafkaClasses.CommandLine(run.Rest, out string problem) is not { } command)
    {
        Console.Error.WriteLine(problem);
        return 1;
    }

    if (run.IsDaemon)
    {
        return run.StartDaemon(command);
    }

    args = command;
}

if (JavaEnvironment.Gather(isServer: args is ["server", ..] or ["zookeeper", "start", ..]) is { } unreadable)
{
    Console.Error.WriteLine($"barnabas: {unreadable}");
    return 1;
}

if (args is ["--help" or "-h" or "-?" or "help"])
{
    Console.WriteLine(Overview.Text);
    return 0;
}

if (args is ["zookeeper", "shell", .. var words])
{
    return await ZooKeeperCommand.ShellAsync(words);
}

// A tool starts in a fraction of a second because neither the broker nor the other tools are loaded with it. A server, in turn, should not load the client.
if (args is [not ("server" or "zookeeper") and var name, ..] && CommandCatalog.Find(name) is { } tool)
{
    return await ToolProcess.RunAsync(tool, args[1..]);
}

return args is ["server" or "zookeeper", ..] ? await RunServerAsync(args) : await ToolProcess.RunAsync(CommandCatalog.Root(), CommandCatalog.All(), args);

// The server handles signals itself, because the parser's own timeout would interrupt a broker in the middle of its flush.
static Task<int> RunServerAsync(string[] args) => CommandCatalog.Root().Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
