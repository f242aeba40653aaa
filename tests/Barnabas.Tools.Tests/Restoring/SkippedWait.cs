using Barnabas.Storage.Tiering.Claims;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>The real clock, except that a step of the test takes the place of a restore's wait for the old cluster.</summary>
internal sealed class SkippedWait(Func<Task>? meanwhile = null) : TimeProvider
{
    public TimeSpan Length { get; private set; }

    public Task Step { get; private set; } = Task.CompletedTask;

    /// <summary>How far the date is ahead, so that the old cluster has been silent for that long.</summary>
    public TimeSpan Ahead { get; init; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Ahead;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        // The deadlines of calls are timers without a task.
        if (state is not Task || dueTime < StoreClaims.Lease)
        {
            return base.CreateTimer(callback, state, dueTime, period);
        }

        Length = dueTime;
        Step = meanwhile is null ? Step : Task.Run(meanwhile);
        Step.GetAwaiter().OnCompleted(() => callback(state));
        return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
