using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Threading;

namespace Barnabas.Broker.Quotas;

/// <summary>
/// Limits the bytes that clients produce and fetch on this broker, and the time that their requests take. A client above a limit gets its response at once,
/// with the delay in it, and its connection is not read for that long (KIP-219). <c>samples</c> and <c>sampleMs</c> come from <c>quota.window.num</c> and
/// <c>quota.window.size.seconds</c>. Thread-safe.
/// </summary>
internal sealed class ClientQuotas(Func<MetadataImage> image, int samples, long sampleMs, Threads threads, TimeProvider time)
{
    private const double TicksPerPercent = TimeSpan.TicksPerSecond / 100.0;

    private readonly QuotaLedger<SampledRate> _produced = new("producer_byte_rate", () => new(samples, sampleMs));
    private readonly QuotaLedger<SampledRate> _fetched = new("consumer_byte_rate", () => new(samples, sampleMs));
    private readonly QuotaLedger<SampledRate> _busy = new("request_percentage", () => new(samples, sampleMs));
    private readonly long _windowMs = new SampledRate(samples, sampleMs).WindowMs;

    /// <summary>Returns the meter for a request; null if the cluster has no quotas.</summary>
    public MeteredRequest? Meter(ConnectionContext connection, ApiKey key, string? clientId)
    {
        ClientQuotasImage limits = image().ClientQuotas;
        if (limits.Entities.IsEmpty)
        {
            return null;
        }

        string user = connection.Principal.Name;
        return new(this, connection, time)
        {
            ProduceQuota = key == ApiKey.Produce ? _produced.Find(limits, user, clientId) : null,
            FetchQuota = key is ApiKey.Fetch or ApiKey.ShareFetch ? _fetched.Find(limits, user, clientId) : null,
            TimeQuota = _busy.Find(limits, user, clientId),
        };
    }

    public double? ProduceLimitOf(ConnectionContext connection, string? clientId) =>
        _produced.Find(image().ClientQuotas, connection.Principal.Name, clientId)?.Limit;

    /// <summary>Counts produced bytes, and returns the client's delay.</summary>
    public int RecordProduced(Quota quota, long bytes) => Record(_produced, quota, quota.Limit, bytes);

    /// <summary>Counts fetched bytes, and returns the client's delay.</summary>
    public int RecordFetched(Quota quota, long bytes) => Record(_fetched, quota, quota.Limit, bytes);

    /// <summary>Counts a thread's time, and returns the client's delay. That is at most one sample, because a pause of the broker must not cost a client minutes.</summary>
    public int RecordTime(Quota quota, TimeSpan busy) => (int)Math.Min(Record(_busy, quota, quota.Limit * TicksPerPercent, busy.Ticks), sampleMs);

    /// <summary>The largest burst of bytes allowed after an idle period.</summary>
    public int BurstOf(Quota quota) => (int)(quota.Limit * _windowMs / 1000);

    /// <summary>Stops reading requests from the connection for a while.</summary>
    public void Pause(ConnectionContext connection, int delayMs)
    {
        Task pause = threads.Delay(TimeSpan.FromMilliseconds(delayMs), time, connection.Closed);
        connection.Pause = connection.Pause is { IsCompleted: false } earlier ? Task.WhenAll(earlier, pause) : pause;
    }

    private int Record(QuotaLedger<SampledRate> ledger, Quota quota, double perSecond, long amount)
    {
        lock (ledger.Gate)
        {
            long now = time.MonotonicMs;
            SampledRate rate = ledger.UsageOf(quota, now);
            rate.Record(amount, now);
            return (int)Math.Round(rate.DelayMs(perSecond, now));
        }
    }
}
