using System.CommandLine;
using System.Net.Sockets;
using System.Text;
using Barnabas.Cli.Processes;
using Barnabas.Cli.Server;
using Barnabas.Raft;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.ZooKeeper.Configuration;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Shell;

namespace Barnabas.Cli.ZooKeeper;

/// <summary><c>barnabas zookeeper start</c>, <c>stop</c> and <c>shell</c>.</summary>
internal static class ZooKeeperCommand
{
    public static Command Create()
    {
        var file = new Argument<string>("file") { Description = "zookeeper.properties or zoo.cfg." };
        var options = new StartOptions(ServerKind.ZooKeeper);
        var start = new Command("start", "Starts a ZooKeeper server.\n\nExample:\n  barnabas zookeeper start config/zookeeper.properties") { file };
        options.AddTo(start);
        start.SetAction((parsed, cancellation) =>
        {
            string path = Path.GetFullPath(parsed.GetRequiredValue(file), Environment.CurrentDirectory);
            return options.RunAsync(parsed, path, stop => StartAsync(path, stop), cancellation);
        });
        // Listed for the help. The shell reads its own arguments, which may look like any flag.
        var shell = new Command("shell", "Reads and writes znodes.\n\nExample:\n  barnabas zookeeper shell localhost:2181 ls /brokers/ids");
        return new("zookeeper", "Runs or stops a ZooKeeper server, or a shell for one.") { start, new StopCommand(ServerKind.ZooKeeper).Create(), shell };
    }

    public static async Task<int> ShellAsync(string[] arguments)
    {
        // Znodes are UTF-8 whatever the locale is.
        using var console = Utf8Console.Enter();
        var utf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        using var input = new StreamReader(TypedText.OfConsole() ?? Console.OpenStandardInput(), utf8);
        await using StreamWriter output = new(Console.OpenStandardOutput(), utf8) { AutoFlush = true }, error = new(Console.OpenStandardError(), utf8) { AutoFlush = true };
        TextWriter shared = TextWriter.Synchronized(output);
        var shell = new ZooKeeperShell(
            input, new PrintableWriter(shared) { KeepsLineBreaks = true }, new PrintableWriter(error) { KeepsLineBreaks = true })
        {
            IsTerminal = !Console.IsInputRedirected && !Console.IsOutputRedirected,
            Data = Console.IsOutputRedirected ? shared : null,
            JavaOptions = Environment.GetEnvironmentVariable("KAFKA_OPTS") ?? "",
        };
        return await shell.RunAsync(arguments);
    }

    private static async Task<int> StartAsync(string file, CancellationToken cancellation)
    {
        using var logging = ConsoleLogging.Create();
        var signalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        // A second signal kills the process, which loses nothing.
        using var signals = new StopListener(signalled.TrySetResult);
        using var cancelled = cancellation.Register(() => signalled.TrySetResult());
        try
        {
            var configuration = ZooKeeperConfiguration.Read(file, Environment.GetEnvironmentVariable);
            if (configuration.Ignored.Count > 0)
            {
                Console.Error.WriteLine($"barnabas: These keys have no effect: {string.Join(", ", configuration.Ignored)}");
            }

            await using var server = await ZooKeeperServer.StartAsync(configuration.Options with { Logger = logging.CreateLogger("ZooKeeper") });
            foreach (var endpoint in server.Endpoints)
            {
                Console.WriteLine($"{ServerKind.ZooKeeper.Ready}{(endpoint.Host is "" ? "*" : endpoint.Host)}:{endpoint.Port} ({endpoint.Name})");
            }

            ServiceManager.TellReady(Environment.GetEnvironmentVariable("NOTIFY_SOCKET"));
            using var trimming = NativeHeap.KeepTrimmed(TimeProvider.System);
            await await Task.WhenAny(signalled.Task, server.Stopped);
            return 0;
        }
        catch (Exception failure) when (failure is FormatException or IOException or InvalidDataException or RaftStorageException or SocketException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"barnabas: {failure.Message}");
            return 1;
        }
    }
}
