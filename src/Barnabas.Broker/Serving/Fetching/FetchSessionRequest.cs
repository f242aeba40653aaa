using Barnabas.Broker.Partitions;
using Barnabas.Memory;

namespace Barnabas.Broker.Fetching;

/// <summary>The session part of a fetch request: which session, at which epoch, and what to add to it and to remove from it. Immutable.</summary>
internal sealed record FetchSessionRequest(
    int SessionId,
    int Epoch,
    bool UsesTopicIds,
    bool IsFromFollower,
    IReadOnlyList<FetchedPartition> Partitions,
    IReadOnlyList<FetchKey> Forgotten)
{
    /// <summary>The principal that fetches.</summary>
    internal string? Principal { get; init; }

    internal string MemoryOwner { get; init; } = MemoryOwners.Node;
}
