using System.Diagnostics;
using System.Text;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Running;

/// <summary>
/// The executable that users run, as a process: <c>barnabas</c> with a subcommand. Its output is read while it runs, and it can be sent signals. Owned by one
/// test; disposing ends it.
/// </summary>
internal sealed class RealTool : IAsyncDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly Process _process;
    private readonly StringBuilder _output = new();
    private readonly SemaphoreSlim _changed = new(0);
    private readonly Task _reading;
    private readonly Task<string> _error;

    private RealTool(ProcessStartInfo start)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _error = _process.StandardError.ReadToEndAsync();
        _reading = ReadAsync();
    }

    /// <summary>Of the build that the tests belong to.</summary>
    public static string Executable { get; } = BrokerProcess.OtherExecutable ?? OfThisBuild;

    public static string OfThisBuild => Path.Combine(AppContext.BaseDirectory, "barnabas");

    public static string Folder => Path.GetDirectoryName(Executable)!;

    public int Id => _process.Id;

    public bool HasEnded => _process.HasExited;

    public string Output
    {
        get
        {
            lock (_output)
            {
                return _output.ToString();
            }
        }
    }

    public static RealTool Start(params IReadOnlyList<string> arguments) => StartCommand(Executable, arguments);

    public static RealTool StartCommand(string command, IReadOnlyList<string> arguments) => new(new ProcessStartInfo(command, arguments));

    public static async Task<ToolResult> RunAsync(string arguments, string input = "")
    {
        await using var tool = Start(OurTool.Words(arguments));
        await tool.WriteAsync(input);
        tool.EndInput();
        return await tool.EndAsync();
    }

    public async Task WriteAsync(string text)
    {
        await _process.StandardInput.WriteAsync(text);
        await _process.StandardInput.FlushAsync();
    }

    public void EndInput() => _process.StandardInput.Close();

    /// <summary>Waits until the output has a text.</summary>
    public async Task<string> SeeAsync(Func<string, bool> isThere, string what)
    {
        using var bound = new CancellationTokenSource(Bound);
        while (!isThere(Output))
        {
            if (_reading.IsCompleted)
            {
                Assert.True(isThere(Output), $"The tool ended without {what}:\n{Output}\n{await _error}");
                break;
            }

            try
            {
                await Task.WhenAny(_changed.WaitAsync(bound.Token), _reading).WaitAsync(bound.Token);
            }
            catch (OperationCanceledException)
            {
                throw new TimeoutException($"Not within {Bound.TotalSeconds} s: {what}. Output:\n{Output}");
            }
        }

        return Output;
    }

    public Task<string> SeeAsync(string text) => SeeAsync(output => output.Contains(text, StringComparison.Ordinal), $"'{text}'");

    /// <summary>SIGINT, as after Ctrl-C.</summary>
    public void Interrupt() => Signal.SendInterrupt(RunningId());

    /// <summary>SIGHUP, as when a terminal closes.</summary>
    public void HangUp() => Signal.SendHangUp(RunningId());

    /// <summary>SIGTERM.</summary>
    public void Terminate() => Signal.SendTerminate(RunningId());

    /// <summary>Waits for its end.</summary>
    public async Task<ToolResult> EndAsync()
    {
        using var bound = new CancellationTokenSource(Bound);
        try
        {
            await _process.WaitForExitAsync(bound.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"{_process.StartInfo.FileName} {string.Join(' ', _process.StartInfo.ArgumentList)} did not end within {Bound.TotalSeconds} s. Output:\n{Output}");
        }

        await _reading;
        return new ToolResult(_process.ExitCode, Output, await _error);
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync();
        }

        await _reading;
        _process.Dispose();
        _changed.Dispose();
    }

    private int RunningId()
    {
        Assert.False(HasEnded, $"The tool exited before the signal. Output:\n{Output}");
        return Id;
    }

    private async Task ReadAsync()
    {
        char[] buffer = new char[4096];
        while (await _process.StandardOutput.ReadAsync(buffer) is var count and > 0)
        {
            lock (_output)
            {
                _output.Append(buffer, 0, count);
            }

            _changed.Release();
        }
    }
}
