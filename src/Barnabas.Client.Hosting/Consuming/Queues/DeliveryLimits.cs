using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Sharing;
using Barnabas.Protocol.History;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>
/// Knows the group's delivery limit on each broker. Only a partition's leader can tell that it has none: during an upgrade or
/// a migration, the others still give up after five deliveries. Thread-safe.
/// </summary>
internal sealed class DeliveryLimits(QueueInspector inspector, HandlingContext context)
{
    /// <summary>Outlasts the time between two calls of <see cref="OnStatuses"/>.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<int, Answer> _ofBrokers = [];

    /// <summary>A cancelled wait yields <see cref="DeliveryLimit.Unknown"/>.</summary>
    public async Task<DeliveryLimit> OfAsync(Delivery<byte[]?, byte[]?> delivery, CancellationToken cancellation)
    {
        var (broker, session) = delivery.Origin;
        Answer? answer;
        lock (_gate)
        {
            // A new session may be with another release of the broker.
            answer = _ofBrokers.GetValueOrDefault(broker) is { } known && known.Session == session ? known : null;
            if (answer is null || context.Time.GetElapsedTime(answer.AskedAt) > Lifetime)
            {
                Task<DeliveryLimit> earlier = answer?.Limit ?? Task.FromResult(DeliveryLimit.Unknown);
                answer = new Answer(Task.Run(() => AskAsync(broker, earlier), CancellationToken.None), session, context.Time.GetTimestamp());
                _ofBrokers[broker] = answer;
            }
        }

        await ((Task)answer.Limit).WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return answer.Limit.IsCompleted ? await answer.Limit.ConfigureAwait(false) : DeliveryLimit.Unknown;
    }

    /// <summary>Follows a change of the limit without further requests.</summary>
    public void OnStatuses(IEnumerable<QueueStatus> queues)
    {
        lock (_gate)
        {
            foreach (QueueStatus queue in queues.DistinctBy(static queue => queue.Leader))
            {
                if (_ofBrokers.TryGetValue(queue.Leader, out Answer? known))
                {
                    _ofBrokers[queue.Leader] = known with { Limit = Task.FromResult(LimitIn(queue)), AskedAt = context.Time.GetTimestamp() };
                }
            }
        }
    }

    private static DeliveryLimit LimitIn(QueueStatus queue) => queue.GivesUp ? new DeliveryLimit(queue.DeliveryLimit) : DeliveryLimit.None;

    private async Task<DeliveryLimit> AskAsync(int broker, Task<DeliveryLimit> earlier)
    {
        try
        {
            var queues = await inspector.StatusesAsync(context.Abort).ConfigureAwait(false);
            return queues?.FirstOrDefault(queue => queue.Leader == broker) is { } led
                ? LimitIn(led)
                : new DeliveryLimit(await inspector.DeliveryLimitAsync(context.Abort).ConfigureAwait(false));
        }
        catch (Exception failure) when (failure is KafkaException or OperationCanceledException or ObjectDisposedException)
        {
            QueueLog.NotInspected(context.Logger, failure, context.Group);
            return await earlier.ConfigureAwait(false);
        }
    }

    private sealed record Answer(Task<DeliveryLimit> Limit, object Session, long AskedAt);
}
