using System.ComponentModel;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;

namespace Barnabas.Broker.Offsets;

/// <summary>
/// ListOffsets: v0 returns up to max_num_offsets segment boundaries, later versions one offset with its timestamp. v2 adds the isolation level, v4 leader
/// epochs, v7 the offset of the largest timestamp (-3), v8 the earliest local offset (-4), v9 the last tiered offset (-5), v11 the earliest offset pending
/// upload (-6). Thread-safe.
/// </summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ListOffsetsHandler(PartitionTable partitions) : ApiHandler<ListOffsetsRequest, ListOffsetsResponse>
{
    /// <summary>Tools that compare replicas send this id. Followers respond to it too.</summary>
    private const int DebuggingReplicaId = -2;

    private const int NoLeaderEpoch = -1;
    private const short FirstVersionWithLeaderEpoch = 4;
    private const short FirstVersionWithOffsetNotAvailable = 5;
    private const short FirstVersionWithMaxTimestamp = 7;
    private const short FirstVersionWithEarliestLocal = 8;
    private const short FirstVersionWithLatestTiered = 9;
    private const short FirstVersionWithEarliestPendingUpload = 11;

    /// <summary>Needs DESCRIBE on each topic, which is checked with the topic.</summary>
    private protected override ListOffsetsResponse? Authorize(RequestContext context, ListOffsetsRequest request) => null;

    protected override ValueTask<ListOffsetsResponse?> AnswerAsync(RequestContext context, ListOffsetsRequest request)
    {
        if (!Enum.IsDefined((IsolationLevel)request.IsolationLevel))
        {
            return new(Refused(request, ErrorCode.InvalidRequest));
        }

        var duplicates = context.ApiVersion == 0 ? [] : DuplicatesIn(request);
        var response = new ListOffsetsResponse();
        foreach (var topic in request.Topics)
        {
            var topicResponse = new ListOffsetsResponse.ListOffsetsTopicResponse { Name = topic.Name };
            bool isAllowed = context.May(Right.DescribeTopic, topic.Name);
            foreach (var asked in topic.Partitions)
            {
                if (!isAllowed)
                {
                    topicResponse.Partitions.Add(Failed(asked, ErrorCode.TopicAuthorizationFailed));
                }
                else if (!duplicates.TryGetValue(new(topic.Name, asked.PartitionIndex), out bool answered))
                {
                    topicResponse.Partitions.Add(Answer(context.ApiVersion, topic.Name, asked, (IsolationLevel)request.IsolationLevel, request.ReplicaId));
                }
                else if (!answered)
                {
                    topicResponse.Partitions.Add(Failed(asked, ErrorCode.InvalidRequest));
                    duplicates[new(topic.Name, asked.PartitionIndex)] = true;
                }
            }

            response.Topics.Add(topicResponse);
        }

        return new(response);
    }

    /// <summary>A search by time reads indexes and batches, but both ends of the log are known in memory.</summary>
    protected override bool MayWaitForDisk(RequestContext context, ListOffsetsRequest request) => context.ApiVersion == 0 || request.Topics.Exists(
        static topic => topic.Partitions.Exists(static asked => asked.Timestamp is not (ListOffsetsTimestamp.Latest or ListOffsetsTimestamp.Earliest)));

    private ListOffsetsResponse.ListOffsetsPartitionResponse Answer(
        short version, string topic, ListOffsetsRequest.ListOffsetsPartition asked, IsolationLevel isolation, int replicaId)
    {
        if (!IsKnown(asked.Timestamp, version))
        {
            return Failed(asked, ErrorCode.UnsupportedVersion);
        }

        var error = replicaId == DebuggingReplicaId
            ? partitions.FindReplica(topic, asked.PartitionIndex, out var partition)
            : partitions.Find(topic, asked.PartitionIndex, out partition);
        error = partition?.CheckLeaderEpoch(asked.CurrentLeaderEpoch) ?? error;
        if (partition is null || error != ErrorCode.None)
        {
            return Failed(asked, error);
        }

        if (partition.Log.Activity.IsStalled && asked.Timestamp is not (ListOffsetsTimestamp.Latest or ListOffsetsTimestamp.Earliest))
        {
            return Failed(asked, ErrorCode.KafkaStorageError);
        }

        if (version == 0)
        {
            return asked.MaxNumOffsets < 0
                ? Failed(asked, ErrorCode.InvalidRequest)
                : new() { PartitionIndex = asked.PartitionIndex, OldStyleOffsets = partition.OffsetsBefore(asked.Timestamp, asked.MaxNumOffsets) };
        }

        // Followers and tools want to know where the log ends, not what is committed.
        var found = replicaId is >= 0 or DebuggingReplicaId
            ? partition.Log.FetchOffsetByTimestamp(asked.Timestamp)
            : partition.OffsetFor(asked.Timestamp, isolation);
        if (found.ErrorCode != ErrorCode.None)
        {
            return Failed(asked, found.ErrorCode == ErrorCode.OffsetNotAvailable && version < FirstVersionWithOffsetNotAvailable ? ErrorCode.LeaderNotAvailable : found.ErrorCode);
        }

        return new()
        {
            PartitionIndex = asked.PartitionIndex,
            Offset = found.Offset,
            Timestamp = found.Timestamp,
            LeaderEpoch = version >= FirstVersionWithLeaderEpoch ? found.LeaderEpoch : NoLeaderEpoch,
        };
    }

    private static bool IsKnown(long timestamp, short version) => timestamp switch
    {
        >= ListOffsetsTimestamp.Earliest => true,
        ListOffsetsTimestamp.MaxTimestamp => version >= FirstVersionWithMaxTimestamp,
        ListOffsetsTimestamp.EarliestLocal => version >= FirstVersionWithEarliestLocal,
        ListOffsetsTimestamp.LatestTiered => version >= FirstVersionWithLatestTiered,
        ListOffsetsTimestamp.EarliestPendingUpload => version >= FirstVersionWithEarliestPendingUpload,
        _ => false,
    };

    private static ListOffsetsResponse Refused(ListOffsetsRequest request, ErrorCode error) => new()
    {
        Topics =
        [
            .. request.Topics.Select(topic => new ListOffsetsResponse.ListOffsetsTopicResponse
            {
                Name = topic.Name,
                Partitions = [.. topic.Partitions.Select(asked => Failed(asked, error))],
            }),
        ],
    };

    /// <summary>Returns the partitions that are requested more than once. From v1 on, each of them gets a single error.</summary>
    private static Dictionary<TopicPartition, bool> DuplicatesIn(ListOffsetsRequest request)
    {
        HashSet<TopicPartition> seen = new(request.Topics.Count);
        Dictionary<TopicPartition, bool> twice = [];
        foreach (var topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                if (!seen.Add(new(topic.Name, partition.PartitionIndex)))
                {
                    twice[new(topic.Name, partition.PartitionIndex)] = false;
                }
            }
        }

        return twice;
    }

    private static ListOffsetsResponse.ListOffsetsPartitionResponse Failed(ListOffsetsRequest.ListOffsetsPartition asked, ErrorCode error) =>
        new() { PartitionIndex = asked.PartitionIndex, ErrorCode = error };
}
