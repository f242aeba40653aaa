using System.Diagnostics;
using Barnabas.Tests.Processes;
using MySqlConnector;

namespace Barnabas.Client.Outbox.EndToEnd.Tests;

/// <summary>A MariaDB server on loopback, with a temporary directory and without accounts.</summary>
public sealed class MariaDbServer : IAsyncLifetime
{
    private const string Program = "/usr/sbin/mariadbd";

    private readonly int _port = Ports.Next();
    private readonly TemporaryDirectory _directory = new();
    private Process? _server;
    private int _databases;

    private string Address => $"Server=127.0.0.1;Port={_port};User=test;SslMode=None";

    /// <summary>The connection string of a database that does not exist yet. Skips the test if MariaDB is not installed.</summary>
    public string NewDatabase()
    {
        Assert.SkipWhen(_server is null, "MariaDB is not installed (Debian: mariadb-server-core).");
        return $"{Address};Database=shop{Interlocked.Increment(ref _databases)}";
    }

    public async ValueTask InitializeAsync()
    {
        if (!File.Exists(Program))
        {
            return;
        }

        string log = Path.Combine(_directory.Path, "server.log");
        string[] arguments =
        [
            "--no-defaults", $"--user={Environment.UserName}", $"--datadir={_directory.Path}", $"--secure-file-priv={_directory.Path}",
            $"--log-error={log}", "--socket=", "--bind-address=127.0.0.1", $"--port={_port}", "--skip-grant-tables", "--skip-name-resolve",
            "--innodb-log-file-size=8M", "--innodb-flush-log-at-trx-commit=0", "--innodb-use-native-aio=0",
        ];
        _server = Process.Start(Tool.Describe(Program, arguments, null))!;
        await Poll.UntilAsync("MariaDB accepts connections", TimeSpan.FromMinutes(3), async () =>
            _server.HasExited ? throw new InvalidOperationException($"MariaDB has exited: {await File.ReadAllTextAsync(log)}") : await AcceptsAsync());
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            _server.Kill();
            await _server.WaitForExitAsync();
            _server.Dispose();
        }

        _directory.Dispose();
    }

    private async Task<bool> AcceptsAsync()
    {
        await using var connection = new MySqlConnection($"{Address};Pooling=false");
        try
        {
            await connection.OpenAsync();
            return true;
        }
        catch (MySqlException failure) when (failure.IsTransient)
        {
            return false;
        }
    }
}
