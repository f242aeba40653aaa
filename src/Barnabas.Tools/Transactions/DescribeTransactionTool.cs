using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Transactions;

/// <summary><c>kafka-transactions describe</c>.</summary>
internal sealed class DescribeTransactionTool(Connection connection) : Tool
{
    internal override string Name => "describe";

    internal override string Summary => "Shows what the coordinator knows about a transactional id.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --transactional-id billing"];

    internal override IEnumerable<Option> Options => [TransactionalId];

    private Option<string?> TransactionalId { get; } = Flags.Text("--transactional-id", "id", "The producer's transactional.id.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        string id = run.Require(TransactionalId);
        await using var admin = await run.OpenAdminAsync(connection).ConfigureAwait(false);
        var found = (await admin.DescribeTransactionsAsync([id], null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess()[id];
        var listing = new Listing(
            "Transaction", "Coordinator Id", "Transactional Id", "Producer Id", "Producer Epoch", "Transaction State", "Transaction Timeout Ms",
            "Current Transaction Start Time Ms", "Transaction Duration Ms", "Topic Partitions");
        listing.Add(
            found.CoordinatorId, id, found.ProducerId, found.ProducerEpoch, found.State.ToString(), (long)found.Timeout.TotalMilliseconds,
            found.StartTimestamp, run.Context.NowMs - found.StartTimestamp, found.Partitions.Select(static partition => partition.ToString()));
        TransactionTable.Show(run, listing);
        return 0;
    }
}
