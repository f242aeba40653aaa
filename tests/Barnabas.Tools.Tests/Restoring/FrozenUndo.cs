using System.Text;
using Barnabas.Tools.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>
/// A run of <c>barnabas undo</c> that stands still at one of its steps, as if it had been killed, until it is thawed.
/// </summary>
internal sealed class FrozenUndo : IAsyncDisposable
{
    public const string Previewed = "The backup has about";
    public const string Confirmed = "will refuse producers";
    public const string Held = "Waiting for a restore point with the last records";
    public const string Saved = "which is now replaced";
    public const string Created = "Copying the records";
    public const string MostlyCopied = " 85 % of ";
    public const string Copied = "Setting the groups' offsets";

    private readonly TaskCompletionSource _frozen = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ManualResetEventSlim _thawed = new();
    private readonly CancellationTokenSource _bound = new(3 * LostCluster.Bound);
    private readonly Task<ToolResult> _running;

    private FrozenUndo(string tool, string[] arguments, string step) => _running = Task.Run(() => RunAsync(tool, arguments, step));

    public static async Task<FrozenUndo> StartAsync(LostCluster site, string flags, string step, string tool = "undo")
    {
        string[] words = OurTool.Words($"{flags} --yes --bootstrap-server {site.Kafka.BootstrapServers}");
        var undo = new FrozenUndo(tool, [.. words, "--config", site.WriteConfiguration(1)], step);
        if (await Task.WhenAny(undo._frozen.Task, undo._running) == undo._running)
        {
            Assert.Fail($"The command has ended before '{step}': {await undo._running}");
        }

        return undo;
    }

    public Task<ToolResult> ThawAsync()
    {
        _thawed.Set();
        return _running;
    }

    public async ValueTask DisposeAsync()
    {
        await _bound.CancelAsync();
        await ThawAsync();
        _bound.Dispose();
        _thawed.Dispose();
    }

    private async Task<ToolResult> RunAsync(string tool, string[] arguments, string step)
    {
        var clock = new HurriedClock();
        using var error = new WatchedError(line => FreezeIf(line.Contains(step, StringComparison.Ordinal)));
        using var output = new WatchedOutput(text =>
        {
            // So that the progress bar is drawn for each batch.
            clock.Skip(TimeSpan.FromMilliseconds(100));
            bool isDue = step == Previewed || error.ToString().Contains(Created, StringComparison.Ordinal);
            FreezeIf(isDue && text.Contains(step, StringComparison.Ordinal));
        });
        var context = new ToolContext(Stream.Null, output, error) { Random = new Random(), Time = clock, IsTerminal = step == MostlyCopied };
        int code = await ToolRunner.RunAsync(Cli.CommandCatalog.Find(tool)!, arguments, context, _bound.Token);
        return new ToolResult(code, Encoding.UTF8.GetString(output.ToArray()), error.ToString());
    }

    private void FreezeIf(bool isReached)
    {
        if (isReached && _frozen.TrySetResult())
        {
            _thawed.Wait();
        }
    }

    private sealed class WatchedError(Action<string> onLine) : StringWriter
    {
        public override void WriteLine(string? value)
        {
            base.WriteLine(value);
            onLine(value ?? "");
        }
    }

    private sealed class WatchedOutput(Action<string> onText) : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count)
        {
            base.Write(buffer, offset, count);
            onText(Encoding.UTF8.GetString(buffer, offset, count));
        }
    }

    private sealed class HurriedClock : TimeProvider
    {
        private long _skipped;

        public void Skip(TimeSpan time) => Interlocked.Add(ref _skipped, (long)(time.TotalSeconds * TimestampFrequency));

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);
    }
}
