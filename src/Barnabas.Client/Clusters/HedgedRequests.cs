using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Clusters;

/// <summary>
/// Sends a request that any broker can answer, and that may be carried out twice. If the response is overdue, asks a
/// further broker too. The earlier requests stay in flight, because all brokers may be slow. Thread-safe.
/// </summary>
internal sealed class HedgedRequests(ClientOptions options, BrokerLinks links)
{
    /// <summary>Limits the extra load on a cluster that is slow as a whole.</summary>
    private const int MaxBrokers = 3;

    /// <summary>Connecting and logging in take several round trips.</summary>
    private const int ConnectingMs = 1_000;

    /// <summary>Returns the first response. If all brokers that were asked fail, throws the failure of <paramref name="first"/>.</summary>
    public Task<BrokerAnswer<TResponse>> AskAsync<TResponse>(
        BrokerLink first, ClusterView view, ApiKey key, Func<short, IRequest<TResponse>> request, CancellationToken cancellation)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => links.CountNodes(view) > 1
            ? HedgeAsync(first, view, link => link.AskAsync(key, request, cancellation))
            : first.AskAsync(key, request, cancellation);

    private static async Task DropAsync<T>(Task<T> asking)
        where T : IDisposable
    {
        await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (asking.IsCompletedSuccessfully)
        {
            asking.Result.Dispose();
        }
    }

    private async Task<T> HedgeAsync<T>(BrokerLink first, ClusterView view, Func<BrokerLink, Task<T>> ask)
        where T : IDisposable
    {
        List<int> asked = [];
        List<Task<T>> attempts = [];
        Task<T>? result = null;
        try
        {
            BrokerLink? link = first;
            while (result is null)
            {
                TimeSpan timeout = Timeout.InfiniteTimeSpan;
                if (link is not null)
                {
                    // While a broker is silent, the response is urgent enough for a second connection.
                    link = links.HasSilent ? links.PastFetch(link) : link;
                    timeout = OverdueAfter(link);
                    asked.Add(link.Node.Id);
                    attempts.Add(ask(link));
                }

                Task any = Task.WhenAny(attempts.FindAll(static attempt => !attempt.IsFaulted).DefaultIfEmpty(attempts[0]));
                await any.WaitAsync(timeout, options.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!any.IsCompleted)
                {
                    links.MarkSilent(asked[^1]);
                }

                result = ResultOf(attempts);
                link = result is null && asked.Count < MaxBrokers ? links.LeastLoadedExcept(view, asked) : null;
            }

            return await result.ConfigureAwait(false);
        }
        finally
        {
            foreach (Task<T> unused in attempts.Where(attempt => attempt != result))
            {
                _ = DropAsync(unused);
            }
        }
    }

    /// <summary>Null while an attempt may still succeed.</summary>
    private static Task<T>? ResultOf<T>(List<Task<T>> attempts) =>
        attempts.Find(static attempt => attempt.IsCompletedSuccessfully || attempt.IsCanceled)
        ?? (attempts.TrueForAll(static attempt => attempt.IsFaulted) ? attempts[0] : null);

    private TimeSpan OverdueAfter(BrokerLink link)
    {
        long now = options.Time.MonotonicMs;
        long throttleMs = Math.Max(link.ThrottledUntilMs, now) - now;
        return TimeSpan.FromMilliseconds(throttleMs + options.SuspectAfterMs + (link.State == LinkState.Connected ? 0 : ConnectingMs));
    }
}
