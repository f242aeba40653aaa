using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Transactions;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Transactions;

/// <summary><c>kafka-transactions abort</c>.</summary>
internal sealed class AbortTransactionTool(Connection connection) : Tool
{
    internal override string Name => "abort";

    internal override string Summary => "Aborts a transaction that find-hanging has found, in one partition and without its coordinator.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --topic orders --partition 0 --start-offset 4711"];

    internal override IEnumerable<Option> Options => [Topic, Partition, StartOffset, ProducerId, ProducerEpoch, CoordinatorEpoch];

    private Option<string?> Topic { get; } = Flags.Text("--topic", "name", "The partition's topic.");

    private Option<int?> Partition { get; } = Flags.Number("--partition", "number", "The partition's number.");

    private Option<long?> StartOffset { get; } = Flags.LongNumber("--start-offset", "offset", "The first offset of the transaction, as find-hanging shows it.");

    private Option<long?> ProducerId { get; } = Flags.LongNumber("--producer-id", "id", "In place of --start-offset, for brokers older than Kafka 3.0: the producer's id.");

    private Option<int?> ProducerEpoch { get; } = Flags.Number("--producer-epoch", "epoch", "The epoch that belongs to --producer-id.");

    private Option<int?> CoordinatorEpoch { get; } = Flags.Number("--coordinator-epoch", "epoch", "The coordinator's epoch in the last marker of --producer-id, or -1.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        var partition = new TopicPartition(run.Require(Topic), run.Require(Partition));
        var named = run.Has(StartOffset) ? null : Named(run, partition);
        await using var admin = await run.OpenAdminAsync(connection).ConfigureAwait(false);
        var transaction = named ?? await FindAsync(admin, partition, run.Require(StartOffset), run.Cancellation).ConfigureAwait(false);
        await admin.AbortTransactionAsync(transaction, null, run.Cancellation).ConfigureAwait(false);
        return 0;
    }

    private AbortTransactionSpec Named(Invocation run, TopicPartition partition)
    {
        run.RequireOneOf(StartOffset, ProducerId);
        int epoch = run.Require(ProducerEpoch);
        return epoch is >= 0 and <= short.MaxValue
            ? new(partition, run.Require(ProducerId), epoch, Math.Max(run.Require(CoordinatorEpoch), 0))
            : throw new UsageException($"{ProducerEpoch.Name} is {epoch}; an epoch is between 0 and {short.MaxValue}.");
    }

    private static async Task<AbortTransactionSpec> FindAsync(IAdminClient admin, TopicPartition partition, long offset, CancellationToken cancellation)
    {
        var found = await new ProducerSearch(admin, cancellation).FindAsync(partition.Topic, partition.Partition, null).ConfigureAwait(false);
        var producer = found.Select(static one => one.Producer).FirstOrDefault(one => one.TransactionStartOffset == offset)
            ?? throw new ToolException($"No open transaction starts at offset {offset} of {partition}; describe-producers shows those that are open.");
        return new(partition, producer.ProducerId, producer.ProducerEpoch, producer.CoordinatorEpoch ?? 0);
    }
}
