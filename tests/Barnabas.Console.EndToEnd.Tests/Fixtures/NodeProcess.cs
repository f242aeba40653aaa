using System.Diagnostics;

namespace Barnabas.WebConsole.EndToEnd.Tests.Fixtures;

/// <summary>The executable as a single broker on loopback, with a data directory that goes with it.</summary>
internal sealed class NodeProcess(ProcessStartInfo start, DirectoryInfo data) : IDisposable
{
    public Process Process { get; private set; } = null!;

    public string? ConsoleUrl { get; private set; }

    /// <summary>Null if the broker did not start.</summary>
    public string? BootstrapServers { get; private set; }

    public Task<string> Errors { get; private set; } = null!;

    public static async Task<NodeProcess> StartAsync(string[] command, params string[] settings)
    {
        var data = Directory.CreateTempSubdirectory("barnabas-console-");
        string file = Path.Combine(data.FullName, "server.properties");
        await File.WriteAllLinesAsync(file, ["node.id=1", "listeners=PLAINTEXT://127.0.0.1:0", $"log.dirs={data}/logs", "offsets.topic.replication.factor=1", .. settings]);
        var start = new ProcessStartInfo(command[0], [.. command[1..], "server", "start", file]) { RedirectStandardOutput = true, RedirectStandardError = true };
        var node = new NodeProcess(start, data);
        await node.RunAsync();
        return node;
    }

    public void Dispose()
    {
        Kill();
        data.Delete(recursive: true);
    }

    private async Task RunAsync()
    {
        Process = Process.Start(start)!;
        (ConsoleUrl, BootstrapServers, Errors) = (null, null, Process.StandardError.ReadToEndAsync());
        while (BootstrapServers is null && await Process.StandardOutput.ReadLineAsync() is { } line)
        {
            ConsoleUrl ??= line.Split("The console is at ").ElementAtOrDefault(1);
            BootstrapServers = line.Split("PLAINTEXT://") is [var words, var address] && words.StartsWith("Barnabas listens on ", StringComparison.Ordinal) ? address : null;
        }

        _ = Process.StandardOutput.BaseStream.CopyToAsync(Stream.Null);
    }

    private void Kill()
    {
        Process.Kill();
        Process.WaitForExit();
        Process.Dispose();
    }
}
