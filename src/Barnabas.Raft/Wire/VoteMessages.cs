using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Messages = Barnabas.Protocol.Messages;

namespace Barnabas.Raft.Wire;

/// <summary>
/// Translates votes to and from Kafka's Vote: v1 adds which voter is asked, directories and the leader's address (KIP-853); v2 adds pre-votes (KIP-996).
/// Stateless.
/// </summary>
internal static class VoteMessages
{
    /// <summary>
    /// Writes a request. Encoding a pre-vote in a version before 2 throws a <see cref="ProtocolException"/>. Report it to the machine as a response with
    /// <see cref="ErrorCode.UnsupportedVersion"/>, so that it asks for a real vote.
    /// </summary>
    public static Messages.VoteRequest Write(VoteRequest request, LocalReplica self) => new()
    {
        ClusterId = self.ClusterId,
        VoterId = request.Voter.Id,
        Topics =
        [
            new()
            {
                TopicName = LocalReplica.Topic,
                Partitions =
                [
                    new()
                    {
                        ReplicaEpoch = request.Epoch,
                        ReplicaId = request.Candidate.Id,
                        ReplicaDirectoryId = request.Candidate.DirectoryId,
                        VoterDirectoryId = request.Voter.DirectoryId,
                        LastOffsetEpoch = request.LogEnd.Epoch,
                        LastOffset = request.LogEnd.Offset,
                        PreVote = request.IsPreVote,
                    },
                ],
            },
        ],
    };

    /// <summary>Reads a request, or returns null and the error to refuse it with.</summary>
    public static VoteRequest? Read(Messages.VoteRequest message, LocalReplica self, out ErrorCode refusal)
    {
        bool isInCluster = self.IsInCluster(message.ClusterId);
        refusal = isInCluster ? ErrorCode.InvalidRequest : ErrorCode.InconsistentClusterId;
        return isInCluster && message.Topics is
            [{ TopicName: LocalReplica.Topic, Partitions: [{ PartitionIndex: 0, ReplicaId: >= 0, LastOffsetEpoch: >= 0, LastOffset: >= 0 } vote] }]
            ? new VoteRequest(
                vote.ReplicaEpoch,
                new ReplicaKey(vote.ReplicaId, vote.ReplicaDirectoryId),
                self.VoterOf(message.VoterId, vote.VoterDirectoryId),
                new OffsetAndEpoch(vote.LastOffset, vote.LastOffsetEpoch),
                vote.PreVote)
            : null;
    }

    public static Messages.VoteResponse Write(QuorumResponse response, short version)
    {
        var message = new Messages.VoteResponse
        {
            Topics =
            [
                new()
                {
                    TopicName = LocalReplica.Topic,
                    Partitions =
                    [
                        new()
                        {
                            ErrorCode = response.Error,
                            LeaderId = response.Leader.LeaderId,
                            LeaderEpoch = response.Leader.Epoch,
                            VoteGranted = response is VoteResponse { IsGranted: true },
                        },
                    ],
                },
            ],
        };
        if (version >= 1 && response.LeaderAddress is { } address)
        {
            message.NodeEndpoints.Add(new() { NodeId = response.Leader.LeaderId, Host = address.Host, Port = (ushort)address.Port });
        }

        return message;
    }

    public static QuorumResponse Read(Messages.VoteResponse message)
    {
        if (message.ErrorCode != ErrorCode.None)
        {
            return QuorumResponse.Failed(message.ErrorCode);
        }

        if (message.Topics is not [{ TopicName: LocalReplica.Topic, Partitions: [{ PartitionIndex: 0 } vote] }])
        {
            return QuorumResponse.Failed(ErrorCode.CorruptMessage);
        }

        return new VoteResponse(vote.ErrorCode, new LeaderAndEpoch(vote.LeaderId, vote.LeaderEpoch), vote.VoteGranted)
        {
            LeaderAddress = message.NodeEndpoints.Find(node => node.NodeId == vote.LeaderId) is { } leader ? new NodeAddress(leader.Host, leader.Port) : null,
        };
    }
}
