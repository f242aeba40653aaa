using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Elections;

/// <summary>Requests that read another broker's replicas, whether it leads them or not. Stateless.</summary>
internal static class PeerRequests
{
    /// <summary>Followers answer requests with this id, too.</summary>
    public const int DebuggingReplicaId = -2;

    private const short FirstFetchWithReplicaState = 15;

    public static FetchRequest Fetch(short version, List<FetchRequest.FetchTopic> topics) => new()
    {
        ReplicaId = version < FirstFetchWithReplicaState ? DebuggingReplicaId : -1,
        ReplicaState = new() { ReplicaId = version < FirstFetchWithReplicaState ? -1 : DebuggingReplicaId },
        Topics = topics,
    };
}
