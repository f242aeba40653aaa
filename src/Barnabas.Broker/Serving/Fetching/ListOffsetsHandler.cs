using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// ListOffsets: v0 returns up to max_num_offsets segment boundaries, later versions one offset with its timestamp. v2 adds the isolation level, v4 leader
/// epochs, v7 the offset of the largest timestamp (-3), v8 the earliest local offset (-4), v9 the last tiered offset (-5), v10 a timeout for searches in
/// the object store, v11 the earliest offset pending upload (-6). Thread-safe.
/// </summary>
internal sealed class ListOffsetsHandler(PartitionTable partitions) : ApiHandler<ListOffsetsRequest, ListOffsetsResponse>
{
    /// <summary>Tools that compare replicas send this id. Followers respond to it too.</summary>
    private const int DebuggingReplicaId = -2;

    /// <summary>How many partitions of a request are searched in the object store at a time.</summary>
    private const int MaxRemoteSearches = 32;

    /// <summary>Clients hang up at the timeout that they send. With the answers so far, they retry only the others.</summary>
    private const double UsedPartOfTimeout = 0.9;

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
        List<RemoteSearch>? searches = null;

        // Followers and tools want to know where the log ends, not what is committed.
        IsolationLevel? isolation = request.ReplicaId is >= 0 or DebuggingReplicaId ? null : (IsolationLevel)request.IsolationLevel;
        foreach (var topic in request.Topics)
        {
            var topicResponse = new ListOffsetsResponse.ListOffsetsTopicResponse { Name = topic.Name };
            topicResponse.Partitions.Capacity = topic.Partitions.Count;
            bool isAllowed = context.May(Right.DescribeTopic, topic.Name);
            foreach (var asked in topic.Partitions)
            {
                if (!isAllowed)
                {
                    topicResponse.Partitions.Add(Failed(asked, ErrorCode.TopicAuthorizationFailed));
                }
                else if (!duplicates.TryGetValue(new(topic.Name, asked.PartitionIndex), out bool answered))
                {
                    topicResponse.Partitions.Add(Answer(context.ApiVersion, topic.Name, asked, isolation, request.ReplicaId, ref searches));
                }
                else if (!answered)
                {
                    topicResponse.Partitions.Add(Failed(asked, ErrorCode.InvalidRequest));
                    duplicates[new(topic.Name, asked.PartitionIndex)] = true;
                }
            }

            response.Topics.Add(topicResponse);
        }

        return searches is null ? new(response) : new(SearchAsync(context, searches, isolation, request.TimeoutMs, response));
    }

    /// <summary>A search by time reads indexes and batches, but both ends of the log are known in memory.</summary>
    protected override bool MayWaitForDisk(RequestContext context, ListOffsetsRequest request) => context.ApiVersion == 0 || request.Topics.Exists(
        static topic => topic.Partitions.Exists(static asked => asked.Timestamp is not (ListOffsetsTimestamp.Latest or ListOffsetsTimestamp.Earliest)
            || RecordsEnd.AskedIn(asked.UnknownTaggedFields) is not null));

    private ListOffsetsResponse.ListOffsetsPartitionResponse Answer(
        short version,
        string topic,
        ListOffsetsRequest.ListOffsetsPartition asked,
        IsolationLevel? isolation,
        int replicaId,
        ref List<RemoteSearch>? searches)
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
            if (isolation is not null && asked.Timestamp == ListOffsetsTimestamp.Latest && partition.MayHideRecords)
            {
                return Failed(asked, ErrorCode.LeaderNotAvailable);
            }

            return asked.MaxNumOffsets < 0
                ? Failed(asked, ErrorCode.InvalidRequest)
                : new() { PartitionIndex = asked.PartitionIndex, OldStyleOffsets = partition.OffsetsBefore(asked.Timestamp, asked.MaxNumOffsets) };
        }

        var answer = new ListOffsetsResponse.ListOffsetsPartitionResponse { PartitionIndex = asked.PartitionIndex };
        answer.UnknownTaggedFields = RecordsEnd.ResultOf(RecordsEnd.AskedIn(asked.UnknownTaggedFields)?.FindIn(partition));
        if (PartitionOffsets.NeedsStore(partition, asked.Timestamp))
        {
            (searches ??= []).Add(new RemoteSearch(partition, asked.Timestamp, answer));
        }
        else
        {
            Fill(answer, PartitionOffsets.Find(partition, asked.Timestamp, isolation), version);
        }

        return answer;
    }

    /// <summary>Fills in the answers that may lie in the object store. No thread waits for it.</summary>
    private static async Task<ListOffsetsResponse?> SearchAsync(
        RequestContext context, List<RemoteSearch> searches, IsolationLevel? isolation, int timeoutMs, ListOffsetsResponse response)
    {
        context.ReleaseBody();
        var reads = searches[0].Partition.RemoteReads!;
        var limit = timeoutMs > 0 ? TimeSpan.FromMilliseconds(timeoutMs * UsedPartOfTimeout) : reads.SearchTimeout;
        long began = reads.Time.GetTimestamp();
        foreach (var chunk in searches.Chunk(MaxRemoteSearches))
        {
            var left = limit - reads.Time.GetElapsedTime(began);
            var found = await Task.WhenAll(chunk.Select(search => PartitionOffsets.SearchAsync(
                search.Partition, search.Timestamp, isolation, context.Threads, left, context.ConnectionClosed))).ConfigureAwait(false);
            for (int i = 0; i < chunk.Length; i++)
            {
                Fill(chunk[i].Answer, found[i], context.ApiVersion);
            }
        }

        return response;
    }

    private static void Fill(ListOffsetsResponse.ListOffsetsPartitionResponse answer, TimestampOffset found, short version)
    {
        if (found.ErrorCode != ErrorCode.None)
        {
            bool isTooNew = found.ErrorCode == ErrorCode.OffsetNotAvailable && version < FirstVersionWithOffsetNotAvailable;
            answer.ErrorCode = isTooNew ? ErrorCode.LeaderNotAvailable : found.ErrorCode;
            return;
        }

        answer.Offset = found.Offset;
        answer.Timestamp = found.Timestamp;
        answer.LeaderEpoch = version >= FirstVersionWithLeaderEpoch ? found.LeaderEpoch : NoLeaderEpoch;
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
        HashSet<TopicPartition> seen = new(request.Topics.Sum(static topic => topic.Partitions.Count));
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

    private sealed record RemoteSearch(Partition Partition, long Timestamp, ListOffsetsResponse.ListOffsetsPartitionResponse Answer);
}
