using System.Diagnostics;

namespace Barnabas.Tests;

/// <summary>
/// Waits for work on other threads that announces its end by no event. How many looks or moves of a clock that takes depends on the machine, so the only bound is one of real
/// time, which nothing but a failure reaches.
/// </summary>
public static class Wait
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    /// <summary>How long to look without a pause. Work that takes longer should not have to compete with the looking.</summary>
    private static readonly TimeSpan Eager = TimeSpan.FromMilliseconds(10);

    /// <param name="reached">Looks whether the work is done.</param>
    /// <param name="moveClock">Moves the clock that the work sleeps on, if it is the test's.</param>
    /// <param name="mostMoves">After these the clock stands, or runs by itself.</param>
    public static async Task UntilAsync(Func<Task<bool>> reached, Action? moveClock = null, int mostMoves = int.MaxValue)
    {
        long started = Stopwatch.GetTimestamp();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(moveClock is null ? 20 : 1));
        for (int looks = 1; !await reached(); looks++)
        {
            if (Stopwatch.GetElapsedTime(started) > Patience)
            {
                throw new TimeoutException($"Not reached within {Patience.TotalSeconds} s, in {looks} looks.");
            }

            if (looks <= mostMoves)
            {
                moveClock?.Invoke();
            }

            if (Stopwatch.GetElapsedTime(started) < Eager)
            {
                await Task.Yield();
            }
            else
            {
                await pace.WaitForNextTickAsync();
            }
        }
    }

    /// <summary>Until a task has ended that sleeps on the test's clock.</summary>
    public static async Task UntilEndAsync(Task work, Action moveClock)
    {
        await UntilAsync(() => Task.FromResult(work.IsCompleted), moveClock);
        await work;
    }
}
