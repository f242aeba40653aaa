using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using Barnabas.Samples.Tests;
using Barnabas.Samples.Tests.Compilation;

namespace Barnabas.Samples.EndToEnd.Tests;

/// <summary>A sample that runs until a signal comes, in a process of its own.</summary>
internal sealed class SampleProcess : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly Task _reading;

    public SampleProcess(string name, params string[] arguments)
        : this(name, Sample.Assembly(name), arguments)
    {
    }

    public SampleProcess(string name, byte[] assembly, params string[] arguments)
    {
        // Beside what it references; the test's own files say where that is.
        string program = Path.Combine(AppContext.BaseDirectory, $"Sample.{name}.dll");
        string self = Path.Combine(AppContext.BaseDirectory, typeof(SampleProcess).Assembly.GetName().Name!);
        File.WriteAllBytes(program, assembly);
        string dotnet = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet"));
        // A shell that starts something in the background has it ignore SIGINT, which is inherited.
        var start = new ProcessStartInfo("env", ["--default-signal=INT,TERM", dotnet, "exec", "--runtimeconfig", self + ".runtimeconfig.json", "--depsfile", self + ".deps.json", program, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["DOTNET_TieredPGO"] = "0";
        _process = Process.Start(start)!;
        _reading = Task.WhenAll(ReadAsync(_process.StandardOutput), ReadAsync(_process.StandardError));
    }

    /// <summary>The next so many lines.</summary>
    public async Task<string[]> NextAsync(int count = 1)
    {
        using var bound = new CancellationTokenSource(SampleCluster.Bound);
        var lines = new string[count];
        for (int i = 0; i < count; i++)
        {
            lines[i] = await _lines.Reader.ReadAsync(bound.Token);
        }

        return lines;
    }

    /// <summary>Sends a signal, waits for the end, and gives the lines that were left.</summary>
    /// <param name="send">A method of <see cref="Signal"/>.</param>
    public async Task<string[]> EndAsync(Action<int> send)
    {
        send(_process.Id);
        await _process.WaitForExitAsync().WaitAsync(SampleCluster.Bound);
        await _reading.WaitAsync(SampleCluster.Bound);
        List<string> rest = [];
        while (_lines.Reader.TryRead(out string? line))
        {
            rest.Add(line);
        }

        Assert.True(_process.ExitCode == 0, $"exit code {_process.ExitCode}: {string.Join('\n', rest)}");
        return [.. rest];
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }

        await _reading;
        _process.Dispose();
    }

    private async Task ReadAsync(StreamReader from)
    {
        while (await from.ReadLineAsync() is { } line)
        {
            _lines.Writer.TryWrite(line);
        }
    }
}
