using System.Collections.Concurrent;
using Barnabas.ZooKeeper.Configuration;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Sessions;
using Barnabas.ZooKeeper.Shell;

namespace Barnabas.ZooKeeper.Tests;

/// <summary>The base of tests that start servers and clients in this process. It stops them all and deletes their files.</summary>
public abstract class Lab : IAsyncDisposable
{
    internal static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly ConcurrentStack<IAsyncDisposable> _started = new();
    private readonly DirectoryInfo _scratch = Directory.CreateTempSubdirectory("barnabas-zookeeper-");

    public async ValueTask DisposeAsync()
    {
        while (_started.TryPop(out IAsyncDisposable? started))
        {
            await started.DisposeAsync();
        }

        _scratch.Delete(recursive: true);
    }

    /// <summary>Polls slowly, because the servers need the cores.</summary>
    internal static async Task UntilAsync(Func<Task<bool>> reached)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        await Wait.UntilAsync(async () => await reached() || !await pace.WaitForNextTickAsync());
    }

    internal static string AddressOf(IEnumerable<ServerFiles> servers) => string.Join(',', servers.Select(server => server.Address));

    internal static async Task<int> LeaderAsync(ServerFiles[] servers)
    {
        int leader = -1;
        await UntilAsync(async () => (leader = Array.FindIndex(await Task.WhenAll(servers.Select(server => server.AskAsync("srvr"))), text => text.Contains("Mode: leader"))) >= 0);
        return leader;
    }

    internal static async Task<(int ExitCode, string Out, string Error)> ShellAsync(string[] arguments, string input = "", string javaOptions = "")
    {
        StringWriter output = new() { NewLine = "\n" }, error = new() { NewLine = "\n" };
        int exitCode = await new ZooKeeperShell(new StringReader(input), output, error) { JavaOptions = javaOptions }.RunAsync(arguments).WaitAsync(Patience);
        return (exitCode, output.ToString(), error.ToString());
    }

    internal T Own<T>(T started)
        where T : IAsyncDisposable
    {
        _started.Push(started);
        return started;
    }

    internal string NewPath(string extension = "") => Path.Combine(_scratch.FullName, $"{Guid.NewGuid():N}{extension}").Replace('\\', '/');

    internal string Write(params string[] lines)
    {
        string path = NewPath();
        File.WriteAllLines(path, lines);
        return path;
    }

    internal ServerFiles Configure(params string[] lines)
    {
        var server = new ServerFiles(NewPath(), Ports.Next());
        Directory.CreateDirectory(server.Directory);
        server.Add($"dataDir={server.Directory}", $"clientPort={server.Port}", "clientPortAddress=127.0.0.1", "maxClientCnxns=0", "admin.enableServer=false");
        server.Add(["tickTime=500", "initLimit=100", "syncLimit=20", "minSessionTimeout=100", "maxSessionTimeout=300000", "preAllocSize=64", .. lines]);
        return server;
    }

    internal ServerFiles[] ConfigureEnsemble(params string[] lines)
    {
        string[] members = [.. Enumerable.Range(1, 3).Select(id => $"server.{id}=127.0.0.1:{Ports.Next()}:{Ports.Next()}")];
        return [.. Enumerable.Range(1, 3).Select(id =>
        {
            ServerFiles server = Configure([.. members, .. lines]);
            File.WriteAllText(Path.Combine(server.Directory, "myid"), $"{id}\n");
            return server;
        })];
    }

    /// <summary>Starts our server in this process.</summary>
    internal async Task<ZooKeeperServer> StartAsync(ServerFiles server, string javaOptions = "") =>
        Own(await ZooKeeperServer.StartAsync(ZooKeeperConfiguration.Read(server.Configuration, _ => javaOptions).Options));

    internal async Task<TestSession> ConnectAsync(string address, Func<ZooKeeperClientOptions, ZooKeeperClientOptions>? change = null)
    {
        TestSession session = Own(new TestSession(address, change ?? (options => options)));
        await session.Client.Connected.WaitAsync(Patience);
        return session;
    }
}
