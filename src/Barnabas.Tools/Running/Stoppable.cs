namespace Barnabas.Tools.Running;

/// <summary>For tools that end normally when they are stopped. Stateless.</summary>
internal static class Stoppable
{
    /// <summary>Returns null if <paramref name="stop"/> has cancelled the work.</summary>
    public static async ValueTask<T?> UnlessStoppedAsync<T>(this Task<T> work, CancellationToken stop)
        where T : class
    {
        try
        {
            return await work.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
    }
}
