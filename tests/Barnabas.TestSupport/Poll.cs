using System.Diagnostics;

namespace Barnabas.Tests;

/// <summary>Waits for a state of another process that announces itself by no event, within a bound.</summary>
public static class Poll
{
    private const int LongestPauseMs = 100;

    /// <summary>Looks less often the longer it has waited, since each look costs both processes time.</summary>
    public static async Task UntilAsync(string what, TimeSpan bound, Func<Task<bool>> reached, int everyMilliseconds = 25)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(everyMilliseconds));
        using var deadline = new CancellationTokenSource(bound);
        long started = Stopwatch.GetTimestamp();
        while (!await reached())
        {
            double pause = Math.Min(Stopwatch.GetElapsedTime(started).TotalMilliseconds / 10, LongestPauseMs);
            timer.Period = TimeSpan.FromMilliseconds(Math.Max(everyMilliseconds, pause));
            try
            {
                await timer.WaitForNextTickAsync(deadline.Token);
            }
            catch (OperationCanceledException)
            {
                throw new TimeoutException($"Not within {bound.TotalSeconds:0.#} s: {what}.");
            }
        }
    }

    public static Task UntilAsync(string what, TimeSpan bound, Func<bool> reached) => UntilAsync(what, bound, () => Task.FromResult(reached()));
}
