using Barnabas.Broker.Background;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Background;

public sealed class NodeTasksTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new();
    private readonly LogLines _log = new();

    [Fact]
    public async Task Failure_is_logged_with_the_name_of_the_work_but_the_stop_is_not()
    {
        NodeTasks tasks = TestTasks.On(_time, _log);
        tasks.Start("throwing", static () => throw new InvalidOperationException("a bug"));
        tasks.Start("timing out", static () => Task.FromCanceled(new CancellationToken(canceled: true)));
        tasks.Start("waiting", () => tasks.DelayAsync(Second));

        await tasks.DisposeAsync();

        Assert.Equal(["Background work failed: throwing", "Background work failed: timing out"], _log.Texts);
    }

    [Fact]
    public async Task Drain_waits_for_the_work_and_names_it_if_that_takes_long()
    {
        NodeTasks tasks = TestTasks.On(_time, _log);
        var flush = new TaskCompletionSource();
        tasks.Start("flushing", () => flush.Task);

        Task drain = tasks.DisposeAsync().AsTask();
        await _time.PassAsync(10 * Second, 10 * Second);
        Assert.False(drain.IsCompleted);
        Assert.Equal(["The node is stopping, and still waits for background work: flushing"], _log.Texts);

        flush.SetResult();
        await drain.WaitAsync(Limit);
    }

    [Fact]
    public async Task Loop_backs_off_longer_after_each_failure_and_starts_over_after_a_healthy_run()
    {
        await using NodeTasks tasks = TestTasks.On(_time, _log);
        int runs = 0;
        tasks.StartLoop("looping", async () =>
        {
            if (++runs == 6)
            {
                await tasks.DelayAsync(60 * Second);
            }

            throw new InvalidOperationException("a bug");
        });

        foreach (int seconds in (int[])[1, 2, 4, 8, 10, 60, 1])
        {
            TimeSpan wait = await _time.WaitForTimerAsync(Second, 60 * Second);
            Assert.Equal(seconds * Second, wait);
            _time.Advance(wait);
        }

        await _time.WaitForTimerAsync(2 * Second, 2 * Second);
        Assert.Equal(Enumerable.Repeat("Background work failed and will be retried: looping", 7), _log.Texts);
    }

    [Fact]
    public async Task Timer_survives_a_failure_and_ends_with_the_stop()
    {
        NodeTasks tasks = TestTasks.On(_time, _log);
        int steps = 0;
        tasks.Every("ticking", Second, () => ArgumentOutOfRangeException.ThrowIfEqual(++steps, 1));

        _time.Advance(Second);
        _time.Advance(Second);
        await tasks.DisposeAsync();
        _time.Advance(Second);

        Assert.Equal(2, steps);
        Assert.Equal(["Background work failed and will be retried: ticking"], _log.Texts);
    }

    [Fact]
    public async Task Call_to_another_part_does_not_hold_up_the_stop_and_its_late_result_is_not_used()
    {
        NodeTasks tasks = TestTasks.On(_time, _log);
        var response = new TaskCompletionSource<int>();
        int result = 0;
        tasks.Start("asking", async () => result = await tasks.UntilStopping(response.Task).ConfigureAwait(false));

        await tasks.DisposeAsync().AsTask().WaitAsync(Limit);
        response.SetResult(1);

        Assert.Equal(0, result);
        Assert.Empty(_log.Texts);
    }

    [Fact]
    public async Task After_the_stop_single_work_still_answers_its_caller_but_no_loop_starts()
    {
        NodeTasks tasks = TestTasks.On(_time, _log);
        await tasks.DisposeAsync();
        List<string> ran = [];

        tasks.Start("once", () => Record("once"));
        tasks.StartLoop("loop", () => Record("loop"));

        Assert.Equal(["once"], ran);

        Task Record(string name)
        {
            ran.Add(name);
            return Task.CompletedTask;
        }
    }
}
