using System.Collections.Concurrent;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Broker.Checks;

/// <summary>Collects what the checks of a node find in one run. Thread-safe.</summary>
internal sealed class Inspection(int nodeId, long nowMs, StatusQuery query)
{
    private readonly ConcurrentQueue<Problem> _problems = new();
    private readonly ConcurrentQueue<string> _unchecked = new();

    public int NodeId => nodeId;

    public long NowMs => nowMs;

    public StatusQuery Query => query;

    /// <summary>Takes the node's figures, each of which one check sets.</summary>
    public StatusReply.NodeReport Figures { get; } = new() { NodeId = nodeId };

    /// <summary>The replicas that the elections of leaderless partitions wait for, in words.</summary>
    public ConcurrentDictionary<PartitionName, string> Awaited { get; } = new();

    public IEnumerable<Problem> Problems => _problems;

    public IEnumerable<string> Unchecked => _unchecked;

    public void Report(Problem problem) => _problems.Enqueue(problem);

    public void Skip(string subject, string reason) => _unchecked.Enqueue($"Node {nodeId} could not check {subject}: {reason}.");
}
