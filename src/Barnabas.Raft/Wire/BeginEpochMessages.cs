using Barnabas.Protocol.Errors;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Messages = Barnabas.Protocol.Messages;

namespace Barnabas.Raft.Wire;

/// <summary>
/// Translates a new leader's announcement to and from Kafka's BeginQuorumEpoch: v1 adds which voter it is for, directories and the leader's addresses
/// (KIP-853). Stateless.
/// </summary>
internal static class BeginEpochMessages
{
    public static Messages.BeginQuorumEpochRequest Write(BeginEpochRequest request, LocalReplica self)
    {
        var message = new Messages.BeginQuorumEpochRequest
        {
            ClusterId = self.ClusterId,
            VoterId = request.Voter.Id,
            Topics =
            [
                new() { TopicName = LocalReplica.Topic, Partitions = [new() { VoterDirectoryId = request.Voter.DirectoryId, LeaderId = request.LeaderId, LeaderEpoch = request.Epoch }] },
            ],
        };
        foreach ((string name, NodeAddress address) in self.Listeners)
        {
            message.LeaderEndpoints.Add(new() { Name = name, Host = address.Host, Port = (ushort)address.Port });
        }

        return message;
    }

    /// <summary>Reads a request, or returns null and the error to refuse it with.</summary>
    public static BeginEpochRequest? Read(Messages.BeginQuorumEpochRequest message, LocalReplica self, out ErrorCode refusal)
    {
        bool isInCluster = self.IsInCluster(message.ClusterId);
        refusal = isInCluster ? ErrorCode.InvalidRequest : ErrorCode.InconsistentClusterId;
        if (!isInCluster || message.Topics is not [{ TopicName: LocalReplica.Topic, Partitions: [{ PartitionIndex: 0, LeaderId: >= 0 } epoch] }])
        {
            return null;
        }

        string? listener = self.Listeners is [var first, ..] ? first.Listener : null;
        return new BeginEpochRequest(epoch.LeaderEpoch, epoch.LeaderId, self.VoterOf(message.VoterId, epoch.VoterDirectoryId))
        {
            LeaderAddress = message.LeaderEndpoints.Find(endpoint => endpoint.Name == listener) is { } leader ? new NodeAddress(leader.Host, leader.Port) : null,
        };
    }

    public static Messages.BeginQuorumEpochResponse Write(QuorumResponse response, short version)
    {
        var message = new Messages.BeginQuorumEpochResponse
        {
            Topics =
            [
                new()
                {
                    TopicName = LocalReplica.Topic,
                    Partitions = [new() { ErrorCode = response.Error, LeaderId = response.Leader.LeaderId, LeaderEpoch = response.Leader.Epoch }],
                },
            ],
        };
        if (version >= 1 && response.LeaderAddress is { } address)
        {
            message.NodeEndpoints.Add(new() { NodeId = response.Leader.LeaderId, Host = address.Host, Port = (ushort)address.Port });
        }

        return message;
    }

    public static QuorumResponse Read(Messages.BeginQuorumEpochResponse message)
    {
        if (message.ErrorCode != ErrorCode.None)
        {
            return QuorumResponse.Failed(message.ErrorCode);
        }

        if (message.Topics is not [{ TopicName: LocalReplica.Topic, Partitions: [{ PartitionIndex: 0 } epoch] }])
        {
            return QuorumResponse.Failed(ErrorCode.CorruptMessage);
        }

        return new QuorumResponse(epoch.ErrorCode, new LeaderAndEpoch(epoch.LeaderId, epoch.LeaderEpoch))
        {
            LeaderAddress = message.NodeEndpoints.Find(node => node.NodeId == epoch.LeaderId) is { } leader ? new NodeAddress(leader.Host, leader.Port) : null,
        };
    }
}
