using Barnabas.Broker.Configuration;

namespace Barnabas.Broker.Transactions;

/// <summary>The settings for a broker's requests to transaction coordinators. Immutable.</summary>
internal readonly record struct TransactionGateSettings(bool Verifies, TimeSpan RetryBackoff, TimeSpan MaxRetryTime)
{
    public static TransactionGateSettings Of(BrokerConfiguration configuration) => new(
        configuration.TransactionPartitionVerificationEnable,
        TimeSpan.FromMilliseconds(configuration.AddPartitionsToTxnRetryBackoffMs),
        TimeSpan.FromMilliseconds(configuration.AddPartitionsToTxnRetryBackoffMaxMs));
}
