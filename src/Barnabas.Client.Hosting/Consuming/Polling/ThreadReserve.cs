namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>
/// Raises the thread pool's minimum while a service runs. Above its minimum the pool adds only a few threads a second, so
/// handlers that block would wait for each other and starve the application. Threads start only when work waits for them.
/// </summary>
internal sealed class ThreadReserve(int concurrency) : IDisposable
{
    /// <summary>A higher concurrency is meant for handlers that await.</summary>
    private const int MaxThreads = 256;

    private static readonly Lock Gate = new();

    private readonly int _added = concurrency > 1 ? Add(Math.Min(concurrency, MaxThreads)) : 0;

    public void Dispose() => Add(-_added);

    /// <summary>Returns 0 if the application has fixed or capped the size of the pool.</summary>
    private static int Add(int threads)
    {
        lock (Gate)
        {
            ThreadPool.GetMinThreads(out int workers, out int ports);
            return threads != 0 && ThreadPool.SetMinThreads(workers + threads, ports) ? threads : 0;
        }
    }
}
