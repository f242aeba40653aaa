using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Idempotent and transactional producers.</summary>
internal static class TransactionsConfigs
{
    public static readonly ThemeBuilder Theme = new("Transactions");

    public static readonly ConfigKey<int> ProducerIdExpirationMs =
        Theme.Int("producer.id.expiration.ms", Low, ClusterWide).Default(86_400_000).AtLeast(1).ActedOn()
            .Doc("Forget an idempotent producer that has written nothing for this long.");

    public static readonly ConfigKey<int> ProducerIdExpirationCheckIntervalMs =
        Theme.Int("producer.id.expiration.check.interval.ms", Low).Default(600_000).AtLeast(1).Internal().ActedOn()
            .Doc("Interval between checks for expired producers.");

    public static readonly ConfigKey<int> TransactionMaxTimeoutMs =
        Theme.Int("transaction.max.timeout.ms", High).Default(900_000).AtLeast(1).ActedOn()
            .Doc("Longest transaction timeout that a producer may request.");

    public static readonly ConfigKey<bool> TransactionTwoPhaseCommitEnable =
        Theme.Boolean("transaction.two.phase.commit.enable", Low).Default(false)
            .Doc("Allow transactions that only an external coordinator ends.");

    public static readonly ConfigKey<bool> TransactionPartitionVerificationEnable =
        Theme.Boolean("transaction.partition.verification.enable", Low, ClusterWide).Default(true).ActedOn()
            .Doc("Check with the coordinator that a partition belongs to the transaction.");

    public static readonly ConfigKey<int> TransactionAbortTimedOutTransactionCleanupIntervalMs =
        Theme.Int("transaction.abort.timed.out.transaction.cleanup.interval.ms", Low).Default(10_000).AtLeast(1)
            .ActedOn()
            .Doc("Interval between checks for timed-out transactions to abort.");

    public static readonly ConfigKey<int> TransactionRemoveExpiredTransactionCleanupIntervalMs =
        Theme.Int("transaction.remove.expired.transaction.cleanup.interval.ms", Low).Default(3_600_000).AtLeast(1)
            .ActedOn()
            .Doc("Interval between checks for expired transactional ids.");

    public static readonly ConfigKey<int> TransactionalIdExpirationMs =
        Theme.Int("transactional.id.expiration.ms", High).Default(604_800_000).AtLeast(1).ActedOn()
            .Doc("Forget a transactional id that has been idle for this long.");

    public static readonly ConfigKey<int> TransactionStateLogNumPartitions =
        Theme.Int("transaction.state.log.num.partitions", High).Default(50).AtLeast(1).ActedOn()
            .Doc("Partitions of __transaction_state; must never change.");

    public static readonly ConfigKey<short> TransactionStateLogReplicationFactor =
        Theme.Short("transaction.state.log.replication.factor", High).Default(3).AtLeast(1).ActedOn()
            .Doc("Replicas of __transaction_state; unless set, one for each broker, up to three.");

    public static readonly ConfigKey<int> TransactionStateLogMinIsr =
        Theme.Int("transaction.state.log.min.isr", High).Default(2).AtLeast(1).ActedOn()
            .Doc("min.insync.replicas of __transaction_state.");

    public static readonly ConfigKey<int> TransactionStateLogSegmentBytes =
        Theme.Int("transaction.state.log.segment.bytes", High).Default(104_857_600).AtLeast(1).ActedOn()
            .Doc("Segment size of __transaction_state.");

    public static readonly ConfigKey<int> TransactionStateLogLoadBufferSize =
        Theme.Int("transaction.state.log.load.buffer.size", High).Default(5_242_880).AtLeast(1).ActedOn()
            .Doc("The most bytes per read while transaction state is loaded.");

    public static readonly ConfigKey<int> AddPartitionsToTxnRetryBackoffMs =
        Theme.Int("add.partitions.to.txn.retry.backoff.ms", High).Default(20).AtLeast(1).ActedOn()
            .Doc("Initial back-off before the broker retries AddPartitionsToTxn.");

    public static readonly ConfigKey<int> AddPartitionsToTxnRetryBackoffMaxMs =
        Theme.Int("add.partitions.to.txn.retry.backoff.max.ms", High).Default(100).AtLeast(0).ActedOn()
            .Doc("Longest time for which the broker retries AddPartitionsToTxn.");
}
