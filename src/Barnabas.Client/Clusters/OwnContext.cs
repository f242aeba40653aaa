namespace Barnabas.Client.Clusters;

/// <summary>
/// Starts work that outlives its caller without the caller's <see cref="ExecutionContext"/>. Otherwise the trace and the log
/// scopes of the web request that first used a client would stay alive, and mark every later warning. Stateless.
/// </summary>
internal static class OwnContext
{
    public static Task Run(Func<Task> loop)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(loop);
        }
    }

    /// <summary>Creates a timer that is not set yet.</summary>
    public static ITimer CreateTimer(TimeProvider time, TimerCallback callback, object state)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return time.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
