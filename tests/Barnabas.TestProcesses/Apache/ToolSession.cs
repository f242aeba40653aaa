using System.Diagnostics;
using System.Text;

namespace Barnabas.Tests.Processes;

/// <summary>Apache Kafka's command-line tools, many calls in one JVM. Owned by one test.</summary>
public sealed class ToolSession : IAsyncDisposable
{
    private const string Runner = "ToolRunner";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    /// <summary>A rehearsal writes its archive as it exits, which can take minutes on a busy machine.</summary>
    private static readonly TimeSpan ExitBound = TimeSpan.FromMinutes(5);

    private readonly Process _process;
    private readonly string _version;

    private ToolSession(Process process, string version)
    {
        _process = process;
        _version = version;
        _process.BeginErrorReadLine();
    }

    /// <param name="version">Whose tools, "4.3" or "3.9".</param>
    public static async Task<ToolSession> StartAsync(string version = "4.3") => new(await JavaProgram.StartAsync(version, Runner, []), version);

    /// <summary>A session at whose end Java writes the classes that it has loaded to an archive.</summary>
    public static ToolSession Rehearse(string archive)
    {
        string[] command = JavaCommand.Describe(ClassArchive.Version, ["-Xmx512m", $"-XX:ArchiveClassesAtExit={archive}"], Runner, []);
        return new(Process.Start(Tool.Describe("java", command, null))!, ClassArchive.Version);
    }

    /// <param name="tool">By the name of its kafka-*.sh.</param>
    /// <param name="arguments">Between blanks.</param>
    /// <param name="input">Standard input.</param>
    public async Task<ToolResult> RunAsync(string tool, string arguments, string input = "")
    {
        string file = "";
        if (input.Length > 0)
        {
            file = Path.GetTempFileName();
            await File.WriteAllTextAsync(file, input);
        }

        try
        {
            await TellAsync([file, Tool.MainClass(tool, _version), .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);
            int[] head = [.. (await ReadAsync()).Split(' ').Select(int.Parse)];
            return new ToolResult($"{tool} {arguments}", head[0], await ReadAsync(head[1]), await ReadAsync(head[2]));
        }
        finally
        {
            if (file.Length > 0)
            {
                File.Delete(file);
            }
        }
    }

    /// <summary>Starts a class that runs until the session ends.</summary>
    public Task LaunchAsync(string main, string argument) => TellAsync(["&", main, argument]);

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        using var deadline = new CancellationTokenSource(ExitBound);
        await _process.WaitForExitAsync(deadline.Token);
        _process.Dispose();
    }

    private async Task TellAsync(string[] words)
    {
        await _process.StandardInput.WriteLineAsync(string.Join('\t', words));
        await _process.StandardInput.FlushAsync();
    }

    private async Task<string> ReadAsync(int lines)
    {
        StringBuilder text = new();
        for (int i = 0; i < lines; i++)
        {
            text.Append(await ReadAsync()).Append('\n');
        }

        return text.ToString();
    }

    private async Task<string> ReadAsync() =>
        await _process.StandardOutput.ReadLineAsync().WaitAsync(Bound) ?? throw new InvalidOperationException("The tools have ended.");
}
