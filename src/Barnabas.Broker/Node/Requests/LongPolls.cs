using Barnabas.Memory;

namespace Barnabas.Broker.Requests;

/// <summary>
/// A client may ask a poll to wait for weeks. Meanwhile it holds its memory and that of the responses behind it, so it is
/// ended early if memory is short or the client has gone. Stateless.
/// </summary>
internal static class LongPolls
{
    /// <summary>Returns null for a poll that ends soon anyway. <paramref name="expire"/> may be called repeatedly.</summary>
    public static ITimer? Watch<T>(RequestContext request, TimeSpan limit, TimeProvider time, T poll, Action<T> expire) =>
        limit > MemoryBudget.ShortageInterval && request.Memory is { } memory
            ? Start(request, memory.Budget, time, poll, expire)
            : null;

    private static ITimer Start<T>(RequestContext request, MemoryBudget budget, TimeProvider time, T poll, Action<T> expire)
    {
        return time.CreateTimer(_ => Check(), null, MemoryBudget.ShortageInterval, MemoryBudget.ShortageInterval);

        void Check()
        {
            if (budget.IsShort || request.ConnectionClosed.IsCancellationRequested || request.Network?.HasPeerFinished == true)
            {
                expire(poll);
            }
        }
    }
}
