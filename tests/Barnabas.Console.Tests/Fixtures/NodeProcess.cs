using System.Diagnostics;

namespace Barnabas.WebConsole.Tests.Fixtures;

/// <summary>The executable as a single broker on loopback, with a data directory that goes with it.</summary>
internal sealed class NodeProcess(Process process, DirectoryInfo data) : IDisposable
{
    public Process Process => process;

    public string? ConsoleUrl { get; private set; }

    /// <summary>Null if the broker did not start.</summary>
    public string? BootstrapServers { get; private set; }

    public Task<string> Errors { get; } = process.StandardError.ReadToEndAsync();

    public static async Task<NodeProcess> StartAsync(string[] command, params string[] settings)
    {
        var data = Directory.CreateTempSubdirectory("barnabas-console-");
        string file = Path.Combine(data.FullName, "server.properties");
        await File.WriteAllLinesAsync(file, ["node.id=1", "listeners=PLAINTEXT://127.0.0.1:0", $"log.dirs={data}/logs", "offsets.topic.replication.factor=1", .. settings]);
        var start = new ProcessStartInfo(command[0], [.. command[1..], "server", "start", file]) { RedirectStandardOutput = true, RedirectStandardError = true };
        var node = new NodeProcess(Process.Start(start)!, data);
        while (node.BootstrapServers is null && await node.Process.StandardOutput.ReadLineAsync() is { } line)
        {
            node.ConsoleUrl ??= line.Split("The console is at ").ElementAtOrDefault(1);
            node.BootstrapServers = line.Split("Barnabas listens on PLAINTEXT://").ElementAtOrDefault(1);
        }

        _ = node.Process.StandardOutput.BaseStream.CopyToAsync(Stream.Null);
        return node;
    }

    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
        data.Delete(recursive: true);
    }
}
