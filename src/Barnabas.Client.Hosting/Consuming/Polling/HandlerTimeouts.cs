using Barnabas.Client.Hosting.Health;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>Applies <see cref="ConsumerServiceOptions.HandlerTimeout"/>. Stateless.</summary>
internal static class HandlerTimeouts
{
    /// <param name="context">The service.</param>
    /// <param name="subject">Names the record or the batch.</param>
    /// <param name="handle">Calls the handler.</param>
    /// <param name="cancellation">Also cancels the handler.</param>
    /// <exception cref="TimeoutException">The handler has ended after its timeout, in whatever way.</exception>
    public static async Task RunAsync(HandlingContext context, string subject, Func<CancellationToken, Task> handle, CancellationToken cancellation)
    {
        TimeSpan limit = context.Service.HandlerTimeout;
        using var handling = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        // On another thread, so that a handler that blocks is reported too.
        Task running = Task.Run(() => handle(handling.Token), CancellationToken.None);
        await running.WaitAsync(limit, context.Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.IsCompleted)
        {
            await running.ConfigureAwait(false);
            return;
        }

        string message = $"The handler of {subject} has not finished within the HandlerTimeout of {limit}.";
        using Waits.Call wait = context.Waits.Begin($"go on until the cancelled handler of {subject} returns");
        wait.Failure = new TimeoutException(message);
        Task ended = Task.WhenAll(running, handling.CancelAsync());
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        throw new TimeoutException(message, ended.Exception?.InnerException);
    }
}
