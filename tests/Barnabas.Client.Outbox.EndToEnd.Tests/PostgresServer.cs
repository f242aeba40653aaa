using System.Diagnostics;
using Barnabas.Tests.Processes;
using Npgsql;

[assembly: AssemblyFixture(typeof(Barnabas.Client.Outbox.EndToEnd.Tests.PostgresServer))]

namespace Barnabas.Client.Outbox.EndToEnd.Tests;

/// <summary>A PostgreSQL server on loopback, with a temporary directory. PostgreSQL refuses to run as root, so root runs it as <c>nobody</c>.</summary>
public sealed class PostgresServer : IAsyncLifetime
{
    private const string DebianRoot = "/usr/lib/postgresql";

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(3);

    private static readonly string? Programs = (Directory.Exists(DebianRoot) ? Directory.GetDirectories(DebianRoot) : [])
        .Select(static version => Path.Combine(version, "bin"))
        .Concat((Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator))
        .FirstOrDefault(static directory => File.Exists(Path.Combine(directory, "initdb")));

    private readonly int _port = Ports.Next();
    private readonly string _password = Guid.NewGuid().ToString("N");
    private string _directory = "";
    private Process? _server;
    private int _databases;

    /// <summary>The connection string of a database that does not exist yet. Skips the test if PostgreSQL is not installed.</summary>
    public string NewDatabase()
    {
        Assert.SkipWhen(Programs is null, "PostgreSQL is not installed (Debian: postgresql).");
        return ConnectionString($"shop{Interlocked.Increment(ref _databases)}");
    }

    public async ValueTask InitializeAsync()
    {
        if (Programs is null)
        {
            return;
        }

        // Not below TMPDIR, which another user may not be allowed to enter.
        _directory = (await RunAsync("mktemp", "-d", "/tmp/barnabas-postgres-XXXXXX")).Out.Trim();
        string data = Path.Combine(_directory, "data"), passwordFile = Path.Combine(_directory, "password");
        await RunAsync("sh", "-c", "echo \"$0\" >\"$1\"", _password, passwordFile);
        await RunAsync($"{Programs}/initdb", "-D", data, "-U", "test", "-A", "password", "--pwfile", passwordFile, "-E", "UTF8", "--no-locale", "--no-sync");
        await StartAsync();
    }

    public async Task StartAsync()
    {
        string data = Path.Combine(_directory, "data");
        string[] command = AsServerUser(
            $"{Programs}/postgres", "-D", data, "-h", "127.0.0.1", "-p", $"{_port}", "-k", "", "-F", "-c", "shared_buffers=16MB", "-c", "autovacuum=off");
        _server = Process.Start(Tool.Describe(command[0], command[1..], null))!;
        Task<string> log = _server.StandardError.ReadToEndAsync();
        await Poll.UntilAsync("PostgreSQL accepts connections", Bound, async () =>
            _server.HasExited ? throw new InvalidOperationException($"PostgreSQL has exited: {await log}") : await AcceptsAsync());
    }

    /// <summary>Ends all connections, and rolls their transactions back.</summary>
    public async Task StopAsync()
    {
        if (_server is not null)
        {
            Signal.SendInterrupt(_server.Id);
            await _server.WaitForExitAsync().WaitAsync(Bound);
            _server.Dispose();
            _server = null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        if (_directory.Length > 0)
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    private static string[] AsServerUser(params string[] command) =>
        Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", .. command] : command;

    private static async Task<ToolResult> RunAsync(params string[] command)
    {
        command = AsServerUser(command);
        return (await Tool.RunAsync(command[0], command[1..], bound: Bound)).Succeeded();
    }

    private string ConnectionString(string database) =>
        $"Host=127.0.0.1;Port={_port};Username=test;Password={_password};Database={database};GSS Encryption Mode=Disable;Connection Idle Lifetime=10";

    private async Task<bool> AcceptsAsync()
    {
        await using var connection = new NpgsqlConnection(ConnectionString("postgres") + ";Pooling=false");
        try
        {
            await connection.OpenAsync();
            return true;
        }
        catch (NpgsqlException e) when (e.IsTransient)
        {
            return false;
        }
    }
}
