namespace Barnabas.Interop.Tests.Verification;

/// <summary>What kind of client a worker is.</summary>
/// <param name="Name">Also its transactional id.</param>
/// <param name="IsLibrdkafka">Whether it is librdkafka, which speaks transaction.version 0, or our client, which speaks version 2.</param>
/// <param name="HasTransactions">If not, it is only idempotent.</param>
/// <param name="Subscribes">Whether it shares the partitions with a group, or reads them all.</param>
internal sealed record Role(string Name, bool IsLibrdkafka, bool HasTransactions, bool Subscribes)
{
    public const string Topic = "verified";
    public const string Group = "verifiers";
    public const int Partitions = 4;
    public const int RequestTimeoutMs = 3000;
    public const int SessionTimeoutMs = 6000;
    public const int HeartbeatIntervalMs = 500;

    /// <summary>For a transaction, and for each call.</summary>
    public const int TimeoutMs = 8000;

    public static Role[] All { get; } =
    [
        new("ours-assigned", IsLibrdkafka: false, HasTransactions: true, Subscribes: false),
        new("ours-subscribed", IsLibrdkafka: false, HasTransactions: true, Subscribes: true),
        new("ours-plain", IsLibrdkafka: false, HasTransactions: false, Subscribes: false),
        new("librdkafka-assigned", IsLibrdkafka: true, HasTransactions: true, Subscribes: false),
        new("librdkafka-subscribed", IsLibrdkafka: true, HasTransactions: true, Subscribes: true),
    ];

    public string? TransactionalId => HasTransactions ? Name : null;
}
