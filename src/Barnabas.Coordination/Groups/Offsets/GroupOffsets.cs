using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;
using OffsetFetchRequestGroup = Barnabas.Protocol.Messages.OffsetFetchRequest.OffsetFetchRequestGroup;
using OffsetFetchResponseGroup = Barnabas.Protocol.Messages.OffsetFetchResponse.OffsetFetchResponseGroup;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// The committed offsets of a shard's groups: stores, returns and removes them, and expires those that are no longer needed. A group exists as soon
/// as it has an offset; if it has no members, replay creates it. Owned by the shard's loop.
/// </summary>
internal sealed class GroupOffsets
{
    private const short FirstCommitVersionWithTopicIds = 10;

    private readonly GroupTable _groups;
    private readonly IGroupConfiguration _configuration;
    private readonly Func<string, Group> _newSimpleGroup;
    private readonly OffsetTable _committed = new();
    private readonly PendingOffsets _pending = new();
    private readonly DeletedTopics _deleted;
    private readonly OffsetSweep _sweep;

    /// <param name="groups">The shard's groups.</param>
    /// <param name="configuration">Metadata size limit and retention.</param>
    /// <param name="newSimpleGroup">
    /// Creates the group, by id, of clients that commit without being members: classic, empty and without a protocol.
    /// </param>
    /// <param name="logger">Logs what is removed.</param>
    public GroupOffsets(GroupTable groups, IGroupConfiguration configuration, Func<string, Group> newSimpleGroup, ILogger logger)
    {
        _groups = groups;
        _configuration = configuration;
        _newSimpleGroup = newSimpleGroup;
        _deleted = new(_committed, _pending);
        Added = new AddedPartitions(_committed, _pending, _deleted, logger);
        Starts = new RecordedStarts(groups, _committed, _pending, _deleted, Added);
        _sweep = new(groups, _committed, _pending, _deleted, Added, configuration, logger);
    }

    /// <summary>The number of offsets, not counting those of open transactions.</summary>
    public int Count => _committed.Count;

    internal OffsetTable Committed => _committed;

    internal PendingOffsets Pending => _pending;

    internal DeletedTopics Deleted => _deleted;

    internal AddedPartitions Added { get; }

    internal RecordedStarts Starts { get; }

    /// <summary>
    /// <c>OffsetCommit</c>. Topics are given by name and must exist; an empty topic id is filled in from the catalog. An error of the group or the
    /// member is reported for every partition. A partition whose metadata is too large, or whose topic has just been deleted, fails alone.
    /// </summary>
    public void Commit(Decision decision, ClientOrigin origin, OffsetCommitRequest request, PendingReply<OffsetCommitResponse> reply)
    {
        var group = _groups.Find(request.GroupId);
        var error = CheckCommit(group, origin, request);
        if (error == ErrorCode.None && group is not null)
        {
            group.OnOffsetCommit(request.MemberId, decision);
            error = CheckPartitions(group, decision, request);
        }

        var unknown = origin.ApiVersion >= FirstCommitVersionWithTopicIds ? ErrorCode.UnknownTopicId : ErrorCode.UnknownTopicOrPartition;
        var response = new OffsetCommitResponse();
        response.Topics.Capacity = request.Topics.Count;
        foreach (var topic in request.Topics)
        {
            response.Topics.Add(CommitTopic(decision, request, topic, error == ErrorCode.None && IsDeleted(topic) ? unknown : error));
        }

        decision.Reply(reply, response);
    }

    /// <summary>
    /// <c>OffsetFetch</c> for one group: returns the requested topics, given by name and also by id if it is not empty, or everything that the group
    /// has. A missing offset is -1, and so is one of an earlier topic of the same name. With <paramref name="requireStable"/>, an offset that an open
    /// transaction may change is an error.
    /// </summary>
    public void Fetch(Decision decision, OffsetFetchRequestGroup request, bool requireStable, PendingReply<OffsetFetchResponseGroup> reply) =>
        decision.Reply(reply, Fetch(request, requireStable, name => decision.Topics.Find(name)?.Id ?? Guid.Empty));

    /// <summary>The same, as part of a reply about several groups. <paramref name="topicIdOf"/> returns an empty id for an unknown name.</summary>
    internal OffsetFetchResponseGroup Fetch(OffsetFetchRequestGroup request, bool requireStable, Func<string, Guid> topicIdOf)
    {
        var error = _groups.Find(request.GroupId)?.CheckOffsetFetch(request.MemberId, request.MemberEpoch) ?? ErrorCode.None;
        OffsetFetchResponseGroup response = new() { GroupId = request.GroupId, ErrorCode = error };
        if (error != ErrorCode.None)
        {
            return response;
        }

        if (request.Topics is { } named)
        {
            foreach (var topic in named)
            {
                response.Topics.Add(FetchNamed(request.GroupId, topic, topic.TopicId != Guid.Empty ? topic.TopicId : topicIdOf(topic.Name), requireStable));
            }
        }
        else
        {
            foreach (var (topic, partitions) in _committed.Of(request.GroupId))
            {
                if (FetchAll(request.GroupId, topic, topicIdOf(topic), partitions, requireStable) is { Partitions.Count: > 0 } found)
                {
                    response.Topics.Add(found);
                }
            }
        }

        return response;
    }

    /// <summary><c>OffsetDelete</c>. Offsets of topics that a member subscribes to are kept.</summary>
    public void Delete(Decision decision, OffsetDeleteRequest request, PendingReply<OffsetDeleteResponse> reply) =>
        new OffsetDeletion(_groups, key => _committed.Contains(key) || _pending.Contains(key), request, reply).Continue(decision);

    /// <summary>Appends tombstones for everything that a group has committed, including in open transactions.</summary>
    /// <returns>Whether that was everything. If not, the batch is full.</returns>
    internal bool TryDeleteAll(string groupId, TombstoneBatch batch)
    {
        foreach (var (topic, partitions) in _committed.Of(groupId))
        {
            for (int i = partitions.Count - 1; i >= 0; i--)
            {
                if (!batch.TryAppend(new(groupId, topic, partitions.Partitions[i])))
                {
                    return false;
                }
            }
        }

        return _pending.Of(groupId).All(key => _committed.Contains(key) || batch.TryAppend(key));
    }

    public bool TryGet(OffsetKey key, out CommittedOffset offset) => _committed.TryGet(key, out offset);

    /// <summary>Returns the offset that a fetch would return for the topic of this id.</summary>
    internal long? OffsetOf(OffsetKey key, Guid topicId) => TryGet(key, out var stored) && IsCurrent(key.Topic, topicId, stored) ? stored.Offset : null;

    public void OnLoaded(Decision decision)
    {
        _sweep.OnLoaded(decision);
        Added.Review(decision);
    }

    /// <summary>Handles <see cref="GroupTimer.Expiry"/>.</summary>
    public void OnTimer(TimerKey timer, Decision decision)
    {
        if (timer == AddedPartitions.Timer)
        {
            Added.OnTimer(decision);
        }
        else
        {
            _sweep.OnTimer(timer, decision);
        }
    }

    public void OnCatalog(CatalogChange change, Decision decision)
    {
        _sweep.OnCatalog(change, decision);
        Added.OnCatalog(change, decision);
    }

    public void Replay(OffsetCommitKey key, OffsetCommitValue? value, long offset, long producerId)
    {
        OffsetKey of = new(key.Group, key.Topic, key.Partition);
        if (value is null)
        {
            _committed.Remove(of);
            _pending.Remove(of);
            return;
        }

        var committed = CommittedOffset.FromRecord(value, offset);
        _deleted.LastRecordOffset = offset;
        EnsureGroup(of.Group);
        if (producerId < 0)
        {
            _committed.Put(of, committed);
        }
        else
        {
            _pending.Put(producerId, of, committed);
        }
    }

    /// <summary>Replays a record in the format used before Kafka 0.9.</summary>
    public void Replay(LegacyOffsetCommitKey key, LegacyOffsetCommitValue? value, long offset, long producerId) => Replay(
        new OffsetCommitKey { Group = key.Group, Topic = key.Topic, Partition = key.Partition },
        value is null ? null : new OffsetCommitValue { Offset = value.Offset, Metadata = value.Metadata, CommitTimestamp = value.CommitTimestamp },
        offset,
        producerId);

    /// <summary>Applies the offsets of a committed transaction, except where a later record has already replaced them.</summary>
    public void ReplayTransactionEnd(long producerId, bool committed)
    {
        foreach (var (key, offset) in _pending.Take(producerId))
        {
            if (committed && (!_committed.TryGet(key, out var existing) || existing.RecordOffset < offset.RecordOffset))
            {
                EnsureGroup(key.Group);
                _committed.Put(key, offset);
            }
        }
    }

    private static ErrorCode CheckCommit(Group? group, ClientOrigin origin, OffsetCommitRequest request)
    {
        if (group is not null)
        {
            return group.CheckOffsetCommit(request.MemberId, request.GroupInstanceId, request.GenerationIdOrMemberEpoch, isTransactional: false, origin.ApiVersion);
        }

        if (request.GenerationIdOrMemberEpoch < 0)
        {
            return ErrorCode.None;
        }

        return origin.ApiVersion >= 9 ? ErrorCode.GroupIdNotFound : ErrorCode.IllegalGeneration;
    }

    private ErrorCode CheckPartitions(Group group, Decision decision, OffsetCommitRequest request)
    {
        foreach (var topic in request.Topics)
        {
            var topicId = TopicId(topic, decision.Topics);
            foreach (var partition in topic.Partitions)
            {
                var error = IsTooLarge(partition.CommittedMetadata)
                    ? ErrorCode.None
                    : group.CheckPartitionCommit(request.MemberId, request.GenerationIdOrMemberEpoch, topic.Name, topicId, partition.PartitionIndex);
                if (error != ErrorCode.None)
                {
                    return error;
                }
            }
        }

        return ErrorCode.None;
    }

    private bool IsTooLarge(string? metadata) => metadata is not null && metadata.Length > _configuration.Broker.OffsetMetadataMaxBytes;

    private bool IsDeleted(OffsetCommitRequest.OffsetCommitRequestTopic topic) => _deleted.Contains(topic.Name, topic.TopicId);

    /// <summary>Whether an offset counts for the topic that has this name and id now.</summary>
    internal bool IsCurrent(string topic, Guid topicId, in CommittedOffset offset) => offset.IsOf(topicId) && !_deleted.Owns(topic, offset);

    private static Guid TopicId(OffsetCommitRequest.OffsetCommitRequestTopic topic, ITopicCatalog topics) =>
        topic.TopicId != Guid.Empty ? topic.TopicId : topics.Find(topic.Name)?.Id ?? Guid.Empty;

    private static long ExpireTimestamp(long retentionTimeMs, long nowMs)
    {
        if (retentionTimeMs == -1)
        {
            return CommittedOffset.NeverExpires;
        }

        return retentionTimeMs > long.MaxValue - nowMs ? long.MaxValue : nowMs + retentionTimeMs;
    }

    /// <summary>Appends a topic's offsets, unless there is a <paramref name="refusal"/> for all of them.</summary>
    private OffsetCommitResponse.OffsetCommitResponseTopic CommitTopic(
        Decision decision, OffsetCommitRequest request, OffsetCommitRequest.OffsetCommitRequestTopic topic, ErrorCode refusal)
    {
        var response = new OffsetCommitResponse.OffsetCommitResponseTopic { Name = topic.Name, TopicId = topic.TopicId };
        response.Partitions.Capacity = topic.Partitions.Count;
        var topicId = TopicId(topic, decision.Topics);
        int knownPartitions = Added.KnownPartitions(request.GroupId, topic.Name, topicId, decision.Topics);
        bool isFirst = RecordedStarts.IsFirstCommit(request);
        foreach (var partition in topic.Partitions)
        {
            var key = new OffsetKey(request.GroupId, topic.Name, partition.PartitionIndex);
            var error = refusal == ErrorCode.None && IsTooLarge(partition.CommittedMetadata) ? ErrorCode.OffsetMetadataTooLarge : refusal;
            response.Partitions.Add(new OffsetCommitResponse.OffsetCommitResponsePartition { PartitionIndex = partition.PartitionIndex, ErrorCode = error });
            if (error != ErrorCode.None || (isFirst && Starts.HasCommit(key, topicId)))
            {
                continue;
            }

            decision.Append(OffsetRecords.Commit(key, new CommittedOffset
            {
                Offset = partition.CommittedOffset,
                LeaderEpoch = partition.CommittedLeaderEpoch,
                Metadata = partition.CommittedMetadata ?? "",
                CommitTimestampMs = partition.CommitTimestamp == -1 ? decision.NowMs : partition.CommitTimestamp,
                ExpireTimestampMs = ExpireTimestamp(request.RetentionTimeMs, decision.NowMs),
                TopicId = topicId,
                KnownPartitions = knownPartitions,
                RecordOffset = -1,
            }));
        }

        return response;
    }

    private OffsetFetchResponse.OffsetFetchResponseTopics FetchNamed(string group, OffsetFetchRequest.OffsetFetchRequestTopics topic, Guid topicId, bool requireStable)
    {
        OffsetFetchResponse.OffsetFetchResponseTopics response = new() { Name = topic.Name, TopicId = topic.TopicId };
        foreach (int partition in topic.PartitionIndexes)
        {
            OffsetKey key = new(group, topic.Name, partition);
            response.Partitions.Add(
                requireStable && _pending.Contains(key) ? Unstable(partition)
                : _committed.TryGet(key, out var offset) && IsCurrent(topic.Name, topicId, offset) ? Found(partition, offset)
                : WithoutOffset(key, topicId));
        }

        return response;
    }

    private OffsetFetchResponse.OffsetFetchResponsePartitions WithoutOffset(OffsetKey key, Guid topicId)
    {
        var response = Missing(key.Partition);
        if (_groups.Find(key.Group) is { } group && Added.StartsAtBeginning(group, key.Topic, topicId, key.Partition))
        {
            response.CommittedOffset = 0;
        }

        return response;
    }

    private OffsetFetchResponse.OffsetFetchResponseTopics FetchAll(string group, string topic, Guid topicId, PartitionOffsets partitions, bool requireStable)
    {
        OffsetFetchResponse.OffsetFetchResponseTopics response = new() { Name = topic };
        response.Partitions.Capacity = partitions.Count;
        for (int i = 0; i < partitions.Count; i++)
        {
            int partition = partitions.Partitions[i];
            if (requireStable && _pending.Contains(new(group, topic, partition)))
            {
                response.Partitions.Add(Unstable(partition));
            }
            else if (IsCurrent(topic, topicId, partitions.Offsets[i]))
            {
                response.Partitions.Add(Found(partition, partitions.Offsets[i]));
            }
        }

        return response;
    }

    private static OffsetFetchResponse.OffsetFetchResponsePartitions Found(int partition, in CommittedOffset offset) => new()
    {
        PartitionIndex = partition,
        CommittedOffset = offset.Offset,
        CommittedLeaderEpoch = offset.LeaderEpoch,
        Metadata = offset.Metadata,
    };

    private static OffsetFetchResponse.OffsetFetchResponsePartitions Missing(int partition) => new()
    {
        PartitionIndex = partition,
        CommittedOffset = -1,
        CommittedLeaderEpoch = -1,
        Metadata = "",
    };

    private static OffsetFetchResponse.OffsetFetchResponsePartitions Unstable(int partition)
    {
        var missing = Missing(partition);
        missing.ErrorCode = ErrorCode.UnstableOffsetCommit;
        return missing;
    }

    private void EnsureGroup(string id)
    {
        if (_groups.Find(id) is null)
        {
            _groups.Put(_newSimpleGroup(id));
        }
    }
}
