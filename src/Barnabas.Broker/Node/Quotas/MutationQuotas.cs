using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;

namespace Barnabas.Broker.Quotas;

/// <summary>
/// Limits how many partitions a client creates and deletes in a second: <c>controller_mutation_rate</c> (KIP-599). After an idle period, a client may burst up
/// to what the limit allows for <c>windowsMs</c>. Thread-safe.
/// </summary>
internal sealed class MutationQuotas(Func<MetadataImage> image, long windowsMs, TimeProvider time)
{
    private readonly QuotaLedger<TokenBucket> _ledger = new("controller_mutation_rate", () => new(windowsMs));

    /// <summary>Returns null if the client has no limit.</summary>
    public Quota? Find(string user, string? clientId) => _ledger.Find(image().ClientQuotas, user, clientId);

    /// <summary>Counts the partitions of one topic. A strict quota counts nothing and returns false if it is overdrawn already.</summary>
    public bool TryRecord(Quota quota, int partitions, bool isStrict)
    {
        lock (_ledger.Gate)
        {
            long now = time.MonotonicMs;
            TokenBucket bucket = _ledger.UsageOf(quota, now);
            if (isStrict && bucket.DelayMs(quota.Limit, now) > 0)
            {
                return false;
            }

            bucket.Take(partitions, quota.Limit, now);
            return true;
        }
    }

    /// <summary>Returns how long the quota stays overdrawn.</summary>
    public int DelayMs(Quota quota)
    {
        lock (_ledger.Gate)
        {
            long now = time.MonotonicMs;
            return (int)Math.Ceiling(_ledger.UsageOf(quota, now).DelayMs(quota.Limit, now));
        }
    }
}
