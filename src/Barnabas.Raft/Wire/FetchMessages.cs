using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Messages = Barnabas.Protocol.Messages;

namespace Barnabas.Raft.Wire;

/// <summary>
/// Translates fetches of the metadata log to and from Kafka's Fetch. The quorum needs the epoch of the last record, which v12 adds; v13 names the topic by id,
/// and Apache's controllers accept no older version; v15 moves the replica's id; v17 adds directories and the leader's address (KIP-853); v18 adds the
/// follower's high watermark (KIP-1166). Stateless.
/// </summary>
internal static class FetchMessages
{
    private const short FirstVersionWithReplicaState = 15;
    private const short FirstVersionWithLeaderAddress = 17;

    public static Messages.FetchRequest Write(FetchRequest request, LocalReplica self, short version)
    {
        var message = new Messages.FetchRequest
        {
            ClusterId = self.ClusterId,
            MaxWaitMs = request.MaxWait,
            MaxBytes = request.MaxBytes,
            Topics =
            [
                new()
                {
                    Topic = LocalReplica.Topic,
                    TopicId = KafkaUuid.MetadataTopicId,
                    Partitions =
                    [
                        new()
                        {
                            CurrentLeaderEpoch = request.Epoch,
                            FetchOffset = request.LogEnd.Offset,
                            LastFetchedEpoch = request.LogEnd.Epoch,
                            ReplicaDirectoryId = request.Replica.DirectoryId,
                            HighWatermark = request.HighWatermark,
                        },
                    ],
                },
            ],
        };
        if (version >= FirstVersionWithReplicaState)
        {
            message.ReplicaState = new() { ReplicaId = request.Replica.Id };
        }
        else
        {
            message.ReplicaId = request.Replica.Id;
        }

        return message;
    }

    /// <summary>Reads a request, or returns null and the error to refuse it with.</summary>
    public static FetchRequest? Read(Messages.FetchRequest message, LocalReplica self, out ErrorCode refusal)
    {
        bool isInCluster = self.IsInCluster(message.ClusterId);
        refusal = isInCluster ? ErrorCode.InvalidRequest : ErrorCode.InconsistentClusterId;
        if (!isInCluster
            || message is not { MaxWaitMs: >= 0, Topics: [{ Partitions: [{ Partition: 0, FetchOffset: >= 0, LastFetchedEpoch: >= 0 } fetch] } topic] }
            || !IsMetadata(topic.TopicId, topic.Topic)
            || fetch.LastFetchedEpoch > fetch.CurrentLeaderEpoch)
        {
            return null;
        }

        var replica = new ReplicaKey(Math.Max(message.ReplicaState.ReplicaId, message.ReplicaId), fetch.ReplicaDirectoryId);
        var logEnd = new OffsetAndEpoch(fetch.FetchOffset, fetch.LastFetchedEpoch);
        return new FetchRequest(fetch.CurrentLeaderEpoch, replica, logEnd, fetch.HighWatermark, message.MaxWaitMs) { MaxBytes = message.MaxBytes };
    }

    public static Messages.FetchResponse Write(QuorumResponse response, short version)
    {
        var partition = new Messages.FetchResponse.PartitionData
        {
            ErrorCode = response.Error,
            HighWatermark = -1,
            CurrentLeader = new() { LeaderId = response.Leader.LeaderId, LeaderEpoch = response.Leader.Epoch },
            Records = RecordData.Empty,
        };
        if (response is FetchResponse fetched)
        {
            partition.HighWatermark = fetched.HighWatermark;
            partition.Records = new RecordData(Join(fetched.Batches));
            if (fetched.DivergingEnd is { } end)
            {
                partition.DivergingEpoch = new() { Epoch = end.Epoch, EndOffset = end.Offset };
            }

            if (fetched.Snapshot is { } snapshot)
            {
                partition.SnapshotId = new() { Epoch = snapshot.Epoch, EndOffset = snapshot.Offset };
            }
        }

        var message = new Messages.FetchResponse
        {
            Responses = [new() { Topic = LocalReplica.Topic, TopicId = KafkaUuid.MetadataTopicId, Partitions = [partition] }],
        };
        if (version >= FirstVersionWithLeaderAddress && response.LeaderAddress is { } address)
        {
            message.NodeEndpoints.Add(new() { NodeId = response.Leader.LeaderId, Host = address.Host, Port = address.Port });
        }

        return message;
    }

    /// <summary>Reads the response to a request. The batches are slices of the message's buffer.</summary>
    public static QuorumResponse Read(Messages.FetchResponse message, FetchRequest request)
    {
        if (message.ErrorCode != ErrorCode.None)
        {
            return QuorumResponse.Failed(message.ErrorCode);
        }

        if (message.Responses is not [{ Partitions: [{ PartitionIndex: 0 } partition] } topic] || !IsMetadata(topic.TopicId, topic.Topic))
        {
            return QuorumResponse.Failed(ErrorCode.CorruptMessage);
        }

        var leader = new LeaderAndEpoch(partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch);
        return new FetchResponse(partition.ErrorCode, leader, partition.HighWatermark)
        {
            DivergingEnd = partition.DivergingEpoch is { Epoch: >= 0, EndOffset: >= 0 } end ? new OffsetAndEpoch(end.EndOffset, end.Epoch) : null,
            Snapshot = partition.SnapshotId is { Epoch: >= 0, EndOffset: >= 0 } snapshot ? new OffsetAndEpoch(snapshot.EndOffset, snapshot.Epoch) : null,
            LeaderAddress = message.NodeEndpoints.Find(node => node.NodeId == leader.LeaderId) is { } node ? new NodeAddress(node.Host, node.Port) : null,
        }.WithBatches(partition.Records.Memory, request);
    }

    /// <summary>A message has either the topic's id or, in version 12, its name.</summary>
    private static bool IsMetadata(Guid topicId, string topic) => topicId == KafkaUuid.MetadataTopicId || topic == LocalReplica.Topic;

    private static ReadOnlyMemory<byte> Join(IReadOnlyList<ReplicatedBatch> batches)
    {
        if (batches is [var only])
        {
            return only.Bytes;
        }

        byte[] joined = new byte[batches.Sum(batch => batch.Bytes.Length)];
        int position = 0;
        foreach (ReplicatedBatch batch in batches)
        {
            batch.Bytes.CopyTo(joined.AsMemory(position));
            position += batch.Bytes.Length;
        }

        return joined;
    }
}
