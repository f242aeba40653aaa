using Barnabas.Testing.Time;

namespace Barnabas.Testing.Tests.Time;

public sealed class ManualTimeTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();

    [Fact]
    public void Timers_fire_in_the_order_in_which_they_are_due()
    {
        List<string> fired = [];
        using var late = _time.CreateTimer(_ => fired.Add($"late {_time.Elapsed.TotalMilliseconds}"), null, TimeSpan.FromMilliseconds(20), Timeout.InfiniteTimeSpan);
        using var soon = _time.CreateTimer(_ => fired.Add($"soon {_time.Elapsed.TotalMilliseconds}"), null, TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(10));
        _time.AdvanceMs(4);
        Assert.Empty(fired);
        _time.AdvanceMs(20);
        Assert.Equal(["soon 5", "soon 15", "late 20"], fired);
    }

    [Fact]
    public void Disposed_or_changed_timer_does_not_fire()
    {
        int fired = 0;
        var timer = _time.CreateTimer(_ => fired++, null, TimeSpan.FromMilliseconds(5), Timeout.InfiniteTimeSpan);
        timer.Change(TimeSpan.FromMilliseconds(50), Timeout.InfiniteTimeSpan);
        _time.AdvanceMs(10);
        timer.Dispose();
        _time.AdvanceMs(100);
        Assert.Equal(0, fired);
        Assert.False(timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan));
    }

    [Fact]
    public async Task Short_pauses_pass_while_a_task_runs_and_long_ones_do_not()
    {
        using var never = new CancellationTokenSource(TimeSpan.FromSeconds(30), _time);
        await _time.RunAsync(PauseAsync());
        Assert.False(never.IsCancellationRequested);
        Assert.Equal(TimeSpan.FromMilliseconds(1500), _time.Elapsed);

        async Task PauseAsync()
        {
            for (int i = 1; i <= 5; i++)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100 * i), _time);
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Timeout_does_not_expire_during_work_beside_a_short_timer(bool isPoolNeverIdle)
    {
        using var ended = new ManualResetEventSlim();
        if (isPoolNeverIdle)
        {
            ThreadPool.UnsafeQueueUserWorkItem(_ => ended.Wait(), null);
        }

        using var ticks = _time.CreateTimer(static _ => { }, null, Second, Second);
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task work = Task.Run(() =>
        {
            begun.SetResult();
            Compute(TimeSpan.FromMilliseconds(20));
        });
        await begun.Task;

        Exception? failure = await Record.ExceptionAsync(() => _time.RunAsync(work.WaitAsync(30 * Second, _time)));

        ended.Set();
        Assert.Null(failure);
    }

    [Fact]
    public async Task Idle_waits_for_the_work_that_a_timer_has_started_and_leaves_the_clock_alone()
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task work = Task.Run(async () =>
        {
            await Task.Delay(Second, _time);
            await Task.Yield();
            begun.SetResult();
            Compute(TimeSpan.FromMilliseconds(20));
            _ = Task.Delay(Second, _time);
        });
        await _time.PassAsync(Second, Second);
        await begun.Task;

        await _time.IdleAsync();

        Assert.True(_time.WaitForTimerAsync(Second, Second).IsCompleted);
        Assert.Equal(Second, _time.Elapsed);
        await work;
    }

    [Fact]
    public async Task Thread_that_blocks_until_a_timer_fires_does_not_stop_the_clock()
    {
        await _time.RunAsync(Task.Run(() => Task.Delay(Second, _time).Wait()));

        Assert.Equal(Second, _time.Elapsed);
    }

    [Fact]
    [Slow]
    public async Task Work_that_never_rests_delays_only_the_first_steps()
    {
        Task hour = Task.Delay(TimeSpan.FromHours(1), _time);
        using var ticks = _time.CreateTimer(static _ => { }, null, 10 * Second, 10 * Second);
        Task restless = Task.Run(async () =>
        {
            while (!hour.IsCompleted)
            {
                Thread.Sleep(10);
                await Task.Yield();
            }
        });

        await _time.RunAsync(restless, 10 * Second).WaitAsync(TimeSpan.FromMinutes(2));

        Assert.True(hour.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Long_wait_passes_when_it_is_asked_for()
    {
        var waiting = Task.Delay(TimeSpan.FromSeconds(30), _time);
        await _time.PassAsync(TimeSpan.FromSeconds(29), TimeSpan.FromSeconds(31));
        await waiting;
        Assert.Equal(TimeSpan.FromSeconds(30), _time.Elapsed);
    }

    [Fact]
    public void Clock_that_is_set_back_leaves_the_elapsed_time_alone()
    {
        long before = _time.GetTimestamp();
        DateTimeOffset now = _time.GetUtcNow();
        _time.ShiftClock(TimeSpan.FromHours(-1));
        Assert.Equal(now - TimeSpan.FromHours(1), _time.GetUtcNow());
        Assert.Equal(before, _time.GetTimestamp());
    }

    private static void Compute(TimeSpan duration)
    {
        long began = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(began) < duration)
        {
            Thread.SpinWait(100);
        }
    }
}
