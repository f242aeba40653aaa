using System.Collections.Concurrent;
using System.Diagnostics;

namespace Barnabas.Interop.Tests.Transactions;

/// <summary>An application that a test kills, and starts again as a service manager would. Owned by one test.</summary>
internal sealed class ClientProcess(string file, params string[] arguments) : IAsyncDisposable
{
    private const int KeptLines = 100;
    private const int MostStarts = 30;

    private readonly ConcurrentQueue<string> _lines = new();
    private Process? _process;

    public int Starts { get; private set; }

    /// <summary>The last lines of its standard error.</summary>
    public string Log => string.Join('\n', _lines);

    public void KeepRunning()
    {
        if (_process is { HasExited: false })
        {
            return;
        }

        Assert.True(Starts < MostStarts, $"{file} keeps ending.");
        _process?.Dispose();
        _process = Process.Start(Tool.Describe(file, arguments, null))!;
        _process.ErrorDataReceived += (_, line) => Note(line.Data ?? "(ended)");
        _process.BeginErrorReadLine();
        _process.BeginOutputReadLine();
        Starts++;
    }

    /// <summary>SIGKILL, and waits for the end of the process.</summary>
    public async Task KillAsync()
    {
        if (_process is { } process)
        {
            process.Kill();
            await process.WaitForExitAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process?.Dispose();
    }

    private void Note(string line)
    {
        _lines.Enqueue(line);
        if (_lines.Count > KeptLines)
        {
            _lines.TryDequeue(out _);
        }
    }
}
