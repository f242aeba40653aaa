using Microsoft.Extensions.Logging;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>Reads in the brokers' logs which records they have dropped.</summary>
internal sealed class DropReports(QueueLedger[] ledgers, List<SourcePartition> partitions) : ILogger
{
    public const string Category = "Barnabas.Broker.Sharing.GiveUps";

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        var fields = ((IEnumerable<KeyValuePair<string, object>>)state!).ToDictionary();
        if (fields["Outcome"] is "dropped")
        {
            SourcePartition partition = partitions.First(one => $"{one}" == $"{fields["Partition"]}");
            QueueLedger ledger = ledgers.First(one => fields["Group"].Equals(one.Plan.Group));
            bool blamesLimit = $"{fields["Cause"]}".Contains("share.delivery.count.limit", StringComparison.Ordinal);
            ledger.OnDropReported(partition, (long)fields["Offset"], (long)fields["Count"], blamesLimit);
        }
    }
}
