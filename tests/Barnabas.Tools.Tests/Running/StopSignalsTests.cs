using System.Runtime.InteropServices;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Tests.Running;

public sealed class StopSignalsTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(PosixSignal.SIGHUP)]
    [InlineData(PosixSignal.SIGTERM)]
    public async Task Handler_of_a_signal_that_ends_a_Windows_process_returns_only_after_the_cleanup(PosixSignal signal)
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var signals = new StopSignals(_ => stopping.TrySetResult());
        var handler = new Thread(() => signals.Handle(new PosixSignalContext(signal), isWindows: true)) { IsBackground = true };

        handler.Start();
        await stopping.Task.WaitAsync(Bound);
        await Poll.UntilAsync(
            "the handler waits or ends", Bound, () => (handler.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) != 0);

        Assert.True(handler.IsAlive);
        signals.Dispose();
        Assert.True(handler.Join(Bound));
    }

    [Theory]
    [InlineData(PosixSignal.SIGINT, true, true)]
    [InlineData(PosixSignal.SIGHUP, false, true)]
    [InlineData(PosixSignal.SIGTERM, false, false)]
    public async Task Other_handlers_return_at_once_and_say_whether_the_process_goes_on(PosixSignal signal, bool isWindows, bool goesOn)
    {
        using var signals = new StopSignals(_ => goesOn);
        var context = new PosixSignalContext(signal);

        await Task.Run(() => signals.Handle(context, isWindows)).WaitAsync(Bound);

        Assert.Equal(goesOn, context.Cancel);
    }
}
