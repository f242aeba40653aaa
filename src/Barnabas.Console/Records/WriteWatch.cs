using Barnabas.Broker;

namespace Barnabas.WebConsole.Records;

/// <summary>Tells whether a node is being written to, at no cost to the writers. Thread-safe.</summary>
internal sealed class WriteWatch
{
    private long _ends;

    /// <summary>Whether any log of the node has changed since the previous look.</summary>
    public bool SeesWrites(KafkaBroker node)
    {
        long ends = node.Partitions.Topics.SelectMany(static topic => topic.Hosted).Aggregate(0L, static (sum, partition) => unchecked(sum + partition.Log.LogEndOffset));
        return Interlocked.Exchange(ref _ends, ends) != ends;
    }
}
