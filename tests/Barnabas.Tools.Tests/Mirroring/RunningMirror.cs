using System.Text;
using Barnabas.Tools.Mirroring;
using Barnabas.Tools.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Mirroring;

/// <summary>A command of <c>barnabas mirror</c> in the test's process, whose output can be read while it runs.</summary>
internal sealed class RunningMirror : IAsyncDisposable
{
    public const string Complete = "The copy is complete, and follows the source.";

    private readonly CancellationTokenSource _stop = new();
    private readonly SharedText _out = new();
    private readonly SharedText _error = new();
    private readonly Task<int> _exit;

    public RunningMirror(string arguments, MirrorEnvironment environment, Func<string, string?> variables)
    {
        var context = new ToolContext(Stream.Null, _out, TextWriter.Synchronized(new StreamWriter(_error) { AutoFlush = true })) { Variables = variables };
        _exit = Task.Run(() => ToolRunner.RunAsync(new MirrorTool(environment), OurTool.Words(arguments), context, _stop.Token));
    }

    public string Said => _out.Text + _error.Text;

    public async Task UntilAsync(string text)
    {
        try
        {
            await Until.ReachedAsync(text, () => Task.FromResult(_exit.IsCompleted || Said.Contains(text, StringComparison.Ordinal)));
        }
        catch (TimeoutException timeout)
        {
            throw new TimeoutException($"{timeout.Message} It said: {Said}");
        }

        Assert.True(Said.Contains(text, StringComparison.Ordinal), $"It has exited without '{text}': {Said} {_exit.Exception}");
    }

    public async Task<ToolResult> ExitAsync()
    {
        try
        {
            return new ToolResult(await _exit.WaitAsync(TimeSpan.FromSeconds(90)), _out.Text, _error.Text.ReplaceLineEndings("\n"));
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"The command has not exited. It said: {Said}");
        }
    }

    public async Task<ToolResult> StopAsync()
    {
        await _stop.CancelAsync();
        return await ExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private sealed class SharedText : MemoryStream
    {
        private readonly Lock _gate = new();

        public string Text
        {
            get
            {
                lock (_gate)
                {
                    return Encoding.UTF8.GetString(ToArray());
                }
            }
        }

        /// <summary>In a derived stream, all other ways to write end here.</summary>
        public override void Write(byte[] buffer, int offset, int count)
        {
            lock (_gate)
            {
                base.Write(buffer, offset, count);
            }
        }
    }
}
