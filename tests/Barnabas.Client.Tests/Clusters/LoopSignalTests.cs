using Barnabas.Client.Clusters;

namespace Barnabas.Client.Tests.Clusters;

public sealed class LoopSignalTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task What_waits_goes_on_at_a_signal_on_its_own_thread_or_when_the_time_has_come()
    {
        using var wakeup = new LoopSignal(TimeProvider.System, "own");
        Task<string?> bySignal = NextThreadAsync(wakeup, long.MaxValue);
        wakeup.Signal();
        Assert.Equal("own", await bySignal.WaitAsync(Bound));
        await NextThreadAsync(wakeup, 5).WaitAsync(Bound);
    }

    [Fact]
    public async Task Thread_exits_when_the_signal_is_disposed()
    {
        var wakeup = new LoopSignal(TimeProvider.System, "own");
        Task<Thread> resumed = ResumeAsync();
        wakeup.Signal();
        Thread thread = await resumed.WaitAsync(Bound);

        wakeup.Dispose();

        // A thread that is merely idle stays for ten seconds.
        Assert.True(await Task.Run(() => thread.Join(TimeSpan.FromSeconds(8))));

        async Task<Thread> ResumeAsync()
        {
            await wakeup.WaitAsync(long.MaxValue).ConfigureAwait(false);
            return Thread.CurrentThread;
        }
    }

    [Fact]
    public async Task No_signal_is_lost_between_threads()
    {
        int count = Tier.Choose(2000, 20_000, 20_000);
        using var ping = new LoopSignal(TimeProvider.System, "ping");
        using var pong = new LoopSignal(TimeProvider.System, "pong");
        int sent = 0, received = 0;
        Task sending = Task.Run(async () =>
        {
            while (Volatile.Read(ref received) < count)
            {
                Interlocked.Increment(ref sent);
                ping.Signal();
                while (Volatile.Read(ref received) < sent)
                {
                    await pong.WaitAsync(long.MaxValue).ConfigureAwait(false);
                }
            }
        });
        Task receiving = Task.Run(async () =>
        {
            while (received < count)
            {
                while (Volatile.Read(ref sent) == received)
                {
                    await ping.WaitAsync(long.MaxValue).ConfigureAwait(false);
                }

                Volatile.Write(ref received, Volatile.Read(ref sent));
                pong.Signal();
            }
        });
        await Task.WhenAll(sending, receiving).WaitAsync(Bound);
        Assert.Equal(count, received);
    }

    [Fact]
    public async Task Own_thread_that_is_held_up_by_what_it_went_on_with_holds_up_no_later_wait()
    {
        using var wakeup = new LoopSignal(TimeProvider.System, "own");
        using var release = new ManualResetEventSlim();
        var isHeld = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task held = HoldAsync();
        wakeup.Signal();
        await isHeld.Task.WaitAsync(Bound);

        Task<string?> next = NextThreadAsync(wakeup, long.MaxValue);
        wakeup.Signal();

        Assert.NotEqual("own", await next.WaitAsync(Bound));
        release.Set();
        await held.WaitAsync(Bound);

        async Task HoldAsync()
        {
            await wakeup.WaitAsync(long.MaxValue).ConfigureAwait(false);
            isHeld.SetResult();
            release.Wait(Bound);
        }
    }

    private static async Task<string?> NextThreadAsync(LoopSignal wakeup, long ms)
    {
        await wakeup.WaitAsync(ms).ConfigureAwait(false);
        return Thread.CurrentThread.Name;
    }
}
