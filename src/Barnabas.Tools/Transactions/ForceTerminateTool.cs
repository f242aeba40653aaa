using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Transactions;

/// <summary><c>kafka-transactions force-terminate</c>. Apache's tool spells this one command and its flag in camel case; both spellings work.</summary>
internal sealed class ForceTerminateTool : Tool
{
    private readonly Connection _connection;

    public ForceTerminateTool(Connection connection, string name)
    {
        _connection = connection;
        Name = name;
        TransactionalId.Aliases.Add("--transactionalId");
    }

    internal override string Name { get; }

    internal override string Summary => "Makes the coordinator abort the open transaction of a transactional id, and fence its producer.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --transactional-id billing"];

    internal override IEnumerable<Option> Options => [TransactionalId];

    private Option<string?> TransactionalId { get; } = Flags.Text("--transactional-id", "id", "The producer's transactional.id.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        string id = run.Require(TransactionalId);
        await using var admin = await run.OpenAdminAsync(_connection).ConfigureAwait(false);
        await admin.ForceTerminateTransactionAsync(id, null, run.Cancellation).ConfigureAwait(false);
        return 0;
    }
}
