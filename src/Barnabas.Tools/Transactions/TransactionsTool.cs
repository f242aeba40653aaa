using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Transactions;

/// <summary><c>kafka-transactions</c>: shows transactions and producers, and ends transactions that hold up their readers (KIP-664).</summary>
internal sealed class TransactionsTool : Tool
{
    internal override string Name => "transactions";

    internal override string Summary => "Shows transactions and their producers, finds those that hang, and aborts them.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 list", "--bootstrap-server localhost:9092 find-hanging --broker-id 1"];

    internal override IEnumerable<Option> Options => Connection.All;

    internal override IEnumerable<Tool> Subtools =>
    [
        new ListTransactionsTool(Connection), new DescribeTransactionTool(Connection), new DescribeProducersTool(Connection), new FindHangingTool(Connection),
        new AbortTransactionTool(Connection), new ForceTerminateTool(Connection, "force-terminate"), new ForceTerminateTool(Connection, "forceTerminateTransaction"),
    ];

    private Connection Connection { get; } = new();

    internal override Task<int> RunAsync(Invocation run) => throw new UsageException($"Specify a command: {string.Join(", ", Subtools.Select(static tool => tool.Name))}.");
}
