using System.Diagnostics;

namespace Barnabas.Apache.Tests.Groups;

/// <summary>A small Java program of this project that runs Apache Kafka's own classes: a line in, a line out.</summary>
public sealed class ApacheProgram : IAsyncDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);
    private readonly Process _process;
    private readonly Task<string> _errors;

    private ApacheProgram(Process process)
    {
        _process = process;
        _errors = process.StandardError.ReadToEndAsync();
    }

    /// <summary>Skips the test if Apache Kafka or the Java compiler is missing.</summary>
    public static async Task<ApacheProgram> StartAsync(string source, string folder = "Groups")
    {
        await JavaProgram.RequireAsync("4.3");
        string program = Path.Combine(Repository.Root, "tests", "Barnabas.Apache.Tests", folder, source);
        return new(Process.Start(Tool.Describe("java", await JavaCommand.DescribeAsync("4.3", "512m", program), null))!);
    }

    public async Task<string> AskAsync(string question)
    {
        await _process.StandardInput.WriteLineAsync(question);
        await _process.StandardInput.FlushAsync();
        return await _process.StandardOutput.ReadLineAsync().WaitAsync(Bound) ?? throw new InvalidOperationException($"The program ended:\n{await _errors}\nat: {question}");
    }

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync().WaitAsync(Bound);
        _process.Dispose();
    }
}
