using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Messages = Barnabas.Protocol.Messages;

namespace Barnabas.Raft.Wire;

/// <summary>
/// Translates fetches of a snapshot to and from Kafka's FetchSnapshot (KIP-630): v1 adds directories and the leader's address (KIP-853). Stateless.
/// </summary>
internal static class FetchSnapshotMessages
{
    public static Messages.FetchSnapshotRequest Write(FetchSnapshotRequest request, LocalReplica self) => new()
    {
        ClusterId = self.ClusterId,
        ReplicaId = request.Replica.Id,
        MaxBytes = request.MaxBytes,
        Topics =
        [
            new()
            {
                Name = LocalReplica.Topic,
                Partitions =
                [
                    new()
                    {
                        CurrentLeaderEpoch = request.Epoch,
                        SnapshotId = new() { EndOffset = request.Snapshot.Offset, Epoch = request.Snapshot.Epoch },
                        Position = request.Position,
                        ReplicaDirectoryId = request.Replica.DirectoryId,
                    },
                ],
            },
        ],
    };

    /// <summary>Reads a request, or returns null and the error to refuse it with.</summary>
    public static FetchSnapshotRequest? Read(Messages.FetchSnapshotRequest message, LocalReplica self, out ErrorCode refusal)
    {
        bool isInCluster = self.IsInCluster(message.ClusterId);
        refusal = isInCluster ? ErrorCode.InvalidRequest : ErrorCode.InconsistentClusterId;
        return isInCluster && message is { MaxBytes: >= 0, Topics: [{ Name: LocalReplica.Topic, Partitions: [{ Partition: 0 } fetch] }] }
            ? new FetchSnapshotRequest(
                fetch.CurrentLeaderEpoch,
                new ReplicaKey(message.ReplicaId, fetch.ReplicaDirectoryId),
                new OffsetAndEpoch(fetch.SnapshotId.EndOffset, fetch.SnapshotId.Epoch),
                fetch.Position)
            {
                MaxBytes = message.MaxBytes,
            }
            : null;
    }

    /// <summary>Writes the response to a request. It echoes the requested snapshot id.</summary>
    public static Messages.FetchSnapshotResponse Write(QuorumResponse response, FetchSnapshotRequest request, short version)
    {
        var partition = new Messages.FetchSnapshotResponse.PartitionSnapshot
        {
            ErrorCode = response.Error,
            CurrentLeader = new() { LeaderId = response.Leader.LeaderId, LeaderEpoch = response.Leader.Epoch },
            UnalignedRecords = RecordData.Empty,
        };
        if (response is FetchSnapshotResponse { Error: ErrorCode.None } part)
        {
            partition.SnapshotId = new() { EndOffset = request.Snapshot.Offset, Epoch = request.Snapshot.Epoch };
            partition.Size = part.Size;
            partition.Position = part.Position;
            partition.UnalignedRecords = new RecordData(part.Bytes);
        }

        var message = new Messages.FetchSnapshotResponse { Topics = [new() { Name = LocalReplica.Topic, Partitions = [partition] }] };
        if (version >= 1 && response.LeaderAddress is { } address)
        {
            message.NodeEndpoints.Add(new() { NodeId = response.Leader.LeaderId, Host = address.Host, Port = (ushort)address.Port });
        }

        return message;
    }

    /// <summary>Reads the response to a request. The bytes are a slice of the message's buffer.</summary>
    public static QuorumResponse Read(Messages.FetchSnapshotResponse message, FetchSnapshotRequest request)
    {
        if (message.ErrorCode != ErrorCode.None)
        {
            return QuorumResponse.Failed(message.ErrorCode);
        }

        if (message.Topics is not [{ Name: LocalReplica.Topic, Partitions: [{ Index: 0 } part] }])
        {
            return QuorumResponse.Failed(ErrorCode.CorruptMessage);
        }

        var leader = new LeaderAndEpoch(part.CurrentLeader.LeaderId, part.CurrentLeader.LeaderEpoch);
        bool isOther = part.ErrorCode == ErrorCode.None && new OffsetAndEpoch(part.SnapshotId.EndOffset, part.SnapshotId.Epoch) != request.Snapshot;
        return new FetchSnapshotResponse(isOther ? ErrorCode.SnapshotNotFound : part.ErrorCode, leader, part.Size, part.Position, part.UnalignedRecords.Memory)
        {
            LeaderAddress = message.NodeEndpoints.Find(node => node.NodeId == leader.LeaderId) is { } node ? new NodeAddress(node.Host, node.Port) : null,
        };
    }
}
