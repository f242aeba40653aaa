using System.CommandLine;
using Barnabas.Client;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Transactions;

/// <summary><c>kafka-transactions describe-producers</c>.</summary>
internal sealed class DescribeProducersTool(Connection connection) : Tool
{
    internal override string Name => "describe-producers";

    internal override string Summary => "Shows the producers that a partition remembers, and where their open transactions begin.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --topic orders --partition 0"];

    internal override IEnumerable<Option> Options => [Topic, Partition, Broker];

    private Option<string?> Topic { get; } = Flags.Text("--topic", "name", "The partition's topic.");

    private Option<int?> Partition { get; } = Flags.Number("--partition", "number", "The partition's number.");

    private Option<int?> Broker { get; } = Flags.Number("--broker-id", "id", "Queries the replica on this broker instead of the leader.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        var partition = new TopicPartition(run.Require(Topic), run.Require(Partition));
        await using var admin = await run.OpenAdminAsync(connection).ConfigureAwait(false);
        var listing = new Listing("Producers", "Producer Id", "Producer Epoch", "Latest Coordinator Epoch", "Last Sequence", "Last Timestamp", "Current Transaction Start Offset");
        foreach (var (_, producer) in await new ProducerSearch(admin, run.Cancellation).FindAsync(partition.Topic, partition.Partition, run.Get(Broker)).ConfigureAwait(false))
        {
            listing.Add(producer.ProducerId, producer.ProducerEpoch, producer.CoordinatorEpoch ?? -1, producer.LastSequence, producer.LastTimestamp, producer.TransactionStartOffset);
        }

        TransactionTable.Show(run, listing);
        return 0;
    }
}
