using Barnabas.Client.Consuming;
using Barnabas.Client.Sharing;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>A delivery, with its record as it was in the application's topic. Immutable.</summary>
internal readonly record struct Job(Delivery<byte[]?, byte[]?> Delivery, ConsumerRecord<byte[]?, byte[]?> Original)
{
    public int Count => Delivery.DeliveryCount;

    /// <summary>
    /// Call after a pause has begun. A renewal carries the pause, so the broker knows of it before the log or a health check
    /// causes a restart. Returns whether the loss of the lock now costs no delivery.
    /// </summary>
    public async Task<bool> AnnouncePauseAsync(CancellationToken leaving)
    {
        if (!Delivery.IsFreeInPause)
        {
            return false;
        }

        await Delivery.RenewAsync(leaving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !Delivery.LockLost.IsCancellationRequested;
    }
}
