using System.Collections.Concurrent;

namespace Shop.Payments;

/// <summary>Stands in for a payment provider. It declines amounts above 1000, and its first response for an amount of 13 gets lost.</summary>
public sealed class PaymentGateway
{
    private readonly ConcurrentDictionary<Guid, bool> _charges = [];

    /// <summary>Charges once for each key, however often it is called.</summary>
    public async Task<bool> ChargeAsync(Guid idempotencyKey, decimal amount, CancellationToken cancellation)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(50), cancellation);
        bool isNew = _charges.TryAdd(idempotencyKey, amount <= 1000);
        return isNew && amount == 13 ? throw new TimeoutException("The payment provider did not respond.") : _charges[idempotencyKey];
    }
}
