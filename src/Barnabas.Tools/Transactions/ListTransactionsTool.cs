using System.CommandLine;
using Barnabas.Client.Administration.Transactions;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Transactions;

/// <summary><c>kafka-transactions list</c>.</summary>
internal sealed class ListTransactionsTool(Connection connection) : Tool
{
    internal override string Name => "list";

    internal override string Summary => "Lists the transactional ids with their states.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --duration-filter 60000"];

    internal override IEnumerable<Option> Options => [Duration, Pattern];

    private Option<long?> Duration { get; } = Flags.LongNumber("--duration-filter", "ms", "Only transactions that began longer ago than this.");

    private Option<string?> Pattern { get; } = Flags.Text("--transactional-id-pattern", "regex", "Only ids that match this regular expression.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(connection).ConfigureAwait(false);
        var options = new ListTransactionsOptions { OlderThan = Periods.Of(run.Get(Duration)), TransactionalIdPattern = run.Get(Pattern) };
        var listing = new Listing("Transactions", "Transactional Id", "Coordinator", "Producer Id", "Transaction State");
        foreach (var transaction in await admin.ListTransactionsAsync(options, run.Cancellation).ConfigureAwait(false))
        {
            listing.Add(transaction.TransactionalId, transaction.CoordinatorId, transaction.ProducerId, transaction.State.ToString());
        }

        TransactionTable.Show(run, listing);
        return 0;
    }
}
