using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// Reports transactions in topics that survive a power failure while their coordinator's log does not. The coordinator would forget
/// open transactions, and give out epochs again that the partitions have seen. Thread-safe.
/// </summary>
internal sealed class FlushCheck(CurrentConfiguration configuration, PartitionTable partitions, Func<MetadataImage> image)
{
    private static readonly TimeSpan MaxTransactionAge = TimeSpan.FromDays(1);

    public void Run(Inspection inspection)
    {
        if (configuration.Value.ForTopic(image().Configurations.OfTopic(TopicName.TransactionState)).Log.FlushMessages == 1)
        {
            return;
        }

        long sinceMs = inspection.NowMs - (long)MaxTransactionAge.TotalMilliseconds;
        PartitionName[] exposed =
        [
            .. from partition in partitions.Topics.SelectMany(static topic => topic.Hosted)
               let log = partition.Log
               where partition.Role.IsLeader && log.Config is { FlushMessages: 1, MirrorId: null } && log.Producers.LastTransactionMs > sinceMs
               select new PartitionName(partition.Id.Topic, partition.Id.Partition),
        ];
        if (exposed.Length > 0)
        {
            Problem problem = ProblemKind.TransactionsUnflushed.Of(
                "Transactions write to flushed topics, but their coordinator's log is not flushed, so a power failure can tear them.",
                "Flush all topics, which slows down every write: `barnabas configs --bootstrap-server HOST:PORT --alter --broker-defaults "
                + $"--add-config {LogsConfigs.LogFlushIntervalMessages.Name}=1`. See docs/operate/power-failures.md.");
            inspection.Report(problem with { Partitions = exposed });
        }
    }
}
