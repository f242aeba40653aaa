using System.Diagnostics;
using Barnabas.ZooKeeper.Tests;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper;

/// <summary>A program that a test has started. Disposing it is <c>kill -9</c>.</summary>
internal sealed class ChildProcess : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Task<string> _out;
    private readonly Task<string> _error;

    public ChildProcess(string program, IEnumerable<string> arguments, string input = "")
    {
        _process = Process.Start(Tool.Describe(program, arguments, new Dictionary<string, string> { ["KAFKA_OPTS"] = "" }))!;
        (_out, _error) = (_process.StandardOutput.ReadToEndAsync(), _process.StandardError.ReadToEndAsync());
        _process.StandardInput.Write(input);
        _process.StandardInput.Close();
    }

    public int Id => _process.Id;

    public async Task<(int ExitCode, string Out, string Error)> ResultAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Lab.Patience);
        return (_process.ExitCode, await _out, await _error);
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await ResultAsync();
    }
}
