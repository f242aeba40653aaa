using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Log compaction.</summary>
internal static class CleaningConfigs
{
    public static readonly ThemeBuilder Theme = new("Cleaning");

    public static readonly ConfigKey<bool> LogCleanerEnable =
        Theme.Boolean("log.cleaner.enable", Medium).Default(true).ActedOn()
            .Doc("Run the log cleaner, which compacted topics need.");

    public static readonly ConfigKey<int> LogCleanerThreads =
        Theme.Int("log.cleaner.threads", Medium, ClusterWide).Default(1).AtLeast(0).ActedOn()
            .Doc("Threads that compact logs.");

    public static readonly ConfigKey<double> LogCleanerIoMaxBytesPerSecond =
        Theme.Double("log.cleaner.io.max.bytes.per.second", Medium, ClusterWide).Default(double.MaxValue).ActedOn()
            .Doc("Most bytes that the cleaner reads and writes in a second.");

    public static readonly ConfigKey<long> LogCleanerDedupeBufferSize =
        Theme.Long("log.cleaner.dedupe.buffer.size", Medium, ClusterWide).Default(134_217_728).ActedOn()
            .Doc("Memory for the key tables of all cleaner threads.");

    public static readonly ConfigKey<int> LogCleanerIoBufferSize =
        Theme.Int("log.cleaner.io.buffer.size", Medium, ClusterWide).Default(524_288).AtLeast(0).ActedOn()
            .Doc("Memory for the I/O buffers of all cleaner threads.");

    public static readonly ConfigKey<double> LogCleanerIoBufferLoadFactor =
        Theme.Double("log.cleaner.io.buffer.load.factor", Medium, ClusterWide).Default(0.9).ActedOn()
            .Doc("How full a key table may get, as a fraction.");

    public static readonly ConfigKey<long> LogCleanerBackoffMs =
        Theme.Long("log.cleaner.backoff.ms", Medium, ClusterWide).Default(15_000).AtLeast(0).ActedOn()
            .Doc("Pause before the cleaner looks for logs to compact again.");

    public static readonly ConfigKey<double> LogCleanerMinCleanableRatio =
        Theme.Double("log.cleaner.min.cleanable.ratio", Medium, ClusterWide).Default(0.5).Between(0, 1).ActedOn()
            .Doc("Share of uncompacted data that makes a log worth compacting.");

    public static readonly ConfigKey<long> LogCleanerDeleteRetentionMs =
        Theme.Long("log.cleaner.delete.retention.ms", Medium, ClusterWide).Default(86_400_000).AtLeast(0).ActedOn()
            .Doc("How long a tombstone is kept after its log has been compacted.");

    public static readonly ConfigKey<long> LogCleanerMinCompactionLagMs =
        Theme.Long("log.cleaner.min.compaction.lag.ms", Medium, ClusterWide).Default(0).AtLeast(0).ActedOn()
            .Doc("Minimum age of a record before it may be compacted.");

    public static readonly ConfigKey<long> LogCleanerMaxCompactionLagMs =
        Theme.Long("log.cleaner.max.compaction.lag.ms", Medium, ClusterWide).Default(long.MaxValue).AtLeast(1).ActedOn()
            .Doc("Maximum age of a record before it must be compacted.");
}
