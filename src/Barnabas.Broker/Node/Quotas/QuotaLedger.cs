using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Quotas;

/// <summary>The limits of one quota key, and how much of them each client has used. Thread-safe, but a usage is only touched under <see cref="Gate"/>.</summary>
/// <param name="key">For example <c>producer_byte_rate</c>.</param>
/// <param name="create">Creates the usage of a client that has none.</param>
internal sealed class QuotaLedger<TUsage>(string key, Func<TUsage> create)
    where TUsage : IUsage
{
    /// <summary>
    /// Clients choose their ids, so the memory for them is bounded. Beyond that limit, a user's new client ids share one quota until others are idle.
    /// </summary>
    private const int MaxBytes = 32 << 20;

    private const int BytesPerUsage = 400;
    private const int SweepIntervalMs = 10_000;

    private readonly Dictionary<(string? User, string? ClientId), TUsage> _usages = [];
    private long _bytes;
    private long _nextSweepMs = long.MinValue;

    public Lock Gate { get; } = new();

    public Quota? Find(ClientQuotasImage image, string user, string? clientId) => QuotaRules.Find(image.Index, key, user, clientId ?? "");

    /// <summary>Call it under <see cref="Gate"/>.</summary>
    public TUsage UsageOf(Quota quota, long nowMs)
    {
        if (nowMs >= _nextSweepMs)
        {
            ForgetIdle(nowMs);
        }

        if (_usages.TryGetValue((quota.User, quota.ClientId), out TUsage? known))
        {
            return known;
        }

        if (_bytes >= MaxBytes && quota.ClientId is not null)
        {
            return UsageOf(quota with { ClientId = null }, nowMs);
        }

        _bytes += BytesOf(quota.ClientId);
        return _usages[(quota.User, quota.ClientId)] = create();
    }

    private static int BytesOf(string? clientId) => BytesPerUsage + (sizeof(char) * (clientId?.Length ?? 0));

    private void ForgetIdle(long nowMs)
    {
        _nextSweepMs = nowMs + SweepIntervalMs;
        foreach (var (client, usage) in _usages)
        {
            if (usage.IsIdle(nowMs))
            {
                _usages.Remove(client);
                _bytes -= BytesOf(client.ClientId);
            }
        }
    }
}
