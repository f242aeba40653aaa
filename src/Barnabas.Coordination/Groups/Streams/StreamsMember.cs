using System.Collections.Immutable;
using Barnabas.Coordination.Groups.Streams.Tasks;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>A stream thread as a member of its group: what it has said about itself, and its current assignment. Immutable.</summary>
internal sealed record StreamsMember(string Id)
{
    public string? InstanceId { get; init; }

    public string? RackId { get; init; }

    public string ClientId { get; init; } = "";

    public string ClientHost { get; init; } = "";

    public int RebalanceTimeoutMs { get; init; } = -1;

    public int TopologyEpoch { get; init; } = -1;

    /// <summary>The same for all threads of an instance of the application.</summary>
    public string ProcessId { get; init; } = "";

    /// <summary>The address for interactive queries (<c>application.server</c>).</summary>
    public (string Host, ushort Port)? Endpoint { get; init; }

    /// <summary>Sorted by key.</summary>
    public ImmutableArray<(string Key, string Value)> ClientTags { get; init; } = [];

    public int Epoch { get; init; }

    public int PreviousEpoch { get; init; }

    public StreamsMemberState State { get; init; } = StreamsMemberState.Stable;

    public TaskSet Assigned { get; init; } = TaskSet.Empty;

    public TaskSet PendingRevocation { get; init; } = TaskSet.Empty;

    public bool IsReconciledTo(int assignmentEpoch) => State == StreamsMemberState.Stable && Epoch == assignmentEpoch;

    /// <summary>Compares the fields that an assignor may depend on. A static member that returns with the same ones causes no rebalance.</summary>
    public bool HasPlacementOf(StreamsMember other) =>
        TopologyEpoch == other.TopologyEpoch && RackId == other.RackId && ProcessId == other.ProcessId && ClientTags.SequenceEqual(other.ClientTags);

    /// <summary>Compares the fields of the member's metadata record.</summary>
    public bool HasMetadataOf(StreamsMember other) =>
        HasPlacementOf(other)
        && (InstanceId, ClientId, ClientHost, RebalanceTimeoutMs, Endpoint)
            == (other.InstanceId, other.ClientId, other.ClientHost, other.RebalanceTimeoutMs, other.Endpoint);
}
