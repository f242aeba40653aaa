using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Transactions;

/// <summary><c>kafka-transactions find-hanging</c>.</summary>
internal sealed class FindHangingTool(Connection connection) : Tool
{
    private const int DefaultMinutes = 15;

    internal override string Name => "find-hanging";

    internal override string Summary => "Finds transactions that are open in a partition although no coordinator knows of them.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --broker-id 1", "--bootstrap-server localhost:9092 --topic orders"];

    internal override IEnumerable<Option> Options => [Broker, Topic, Partition, MaxTimeout];

    private Option<int?> Broker { get; } = Flags.Number("--broker-id", "id", "Searches the replicas on this broker.");

    private Option<string?> Topic { get; } = Flags.Text("--topic", "name", "Searches this topic.");

    private Option<int?> Partition { get; } = Flags.Number("--partition", "number", "Searches only this partition of the topic.");

    private Option<int?> MaxTimeout { get; } = Flags.Number("--max-transaction-timeout", "minutes", "Leaves out transactions that have written within this time (default: 15).");

    internal override async Task<int> RunAsync(Invocation run)
    {
        if (!run.Has(Topic) && (run.Has(Partition) || !run.Has(Broker)))
        {
            throw new UsageException(run.Has(Partition) ? "--partition needs --topic." : "Specify where to search: --topic or --broker-id.");
        }

        await using var admin = await run.OpenAdminAsync(connection).ConfigureAwait(false);
        var search = new ProducerSearch(admin, run.Cancellation);
        var found = await search.FindAsync(run.Get(Topic), run.Get(Partition), run.Get(Broker)).ConfigureAwait(false);
        long now = run.Context.NowMs;
        long recent = now - ((run.Get(MaxTimeout) ?? DefaultMinutes) * TimeSpan.MillisecondsPerMinute);
        found.RemoveAll(one => one.Producer.TransactionStartOffset is null || one.Producer.LastTimestamp >= recent);
        if (found.Count > 0)
        {
            var known = await search.AwaitingMarkersAsync(found.Select(static one => one.Producer.ProducerId)).ConfigureAwait(false);

            // After a power failure, a coordinator may be back in an earlier transaction, whose marker the partition would refuse.
            found.RemoveAll(one => known[(one.Partition, one.Producer.ProducerId)].Any(epoch => epoch >= one.Producer.ProducerEpoch));
        }

        var listing = new Listing("Hanging transactions", "Topic", "Partition", "Producer Id", "Producer Epoch", "Coordinator Epoch", "Start Offset", "Last Timestamp", "Duration Minutes");
        foreach (var (partition, producer) in found)
        {
            listing.Add(
                partition.Topic, partition.Partition, producer.ProducerId, producer.ProducerEpoch, producer.CoordinatorEpoch ?? -1, producer.TransactionStartOffset,
                producer.LastTimestamp, (now - producer.LastTimestamp) / TimeSpan.MillisecondsPerMinute);
        }

        TransactionTable.Show(run, listing);
        return 0;
    }
}
