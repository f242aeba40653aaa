using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Groups;
using Barnabas.Client.Errors;
using Barnabas.Client.Telemetry;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Consuming.Offsets;

/// <summary>
/// Commits a group's offsets to its coordinator, and fetches them. If the coordinator moves, is loading or cannot be reached, tries again until the token is
/// cancelled. Thread-safe.
/// </summary>
internal sealed class CommittedOffsets(
    ClusterClient cluster, ConsumerOptions options, Backoff backoff, PushedMetrics.Samples commitLatency, Func<string, string> noteOf)
{
    /// <summary>Later versions identify topics by id, which only the offsets of assigned partitions have.</summary>
    private const short LastVersionWithNames = 9;

    private const short FirstCommitWithTags = 8;
    private const short FirstFetchOfAll = 2;
    private const short FirstFetchOfStable = 7;
    private const short FirstFetchVersionWithGroups = 8;

    /// <summary>Set once the coordinator has found a note too large.</summary>
    private volatile bool _omitsNotes;

    private string GroupId => options.GroupId ?? throw new InvalidOperationException("group.id is not set, and offsets can only be committed for a group.");

    /// <exception cref="InvalidOperationException"><c>group.id</c> is not set.</exception>
    public void RequireGroup() => _ = GroupId;

    /// <summary>The metadata for those offsets in a topic that have none of the application's.</summary>
    public string NoteOf(string topic) => _omitsNotes ? "" : noteOf(topic);

    /// <summary>Commits offsets; completes when the coordinator has stored all of them.</summary>
    /// <param name="offsets">The offsets by partition.</param>
    /// <param name="begun">The consumer's identity in the group when it had read up to these offsets.</param>
    /// <param name="member">Returns its current identity.</param>
    /// <param name="cancellation">Cancels the retries.</param>
    /// <param name="waitsForTopics">Whether to retry while the coordinator does not know a topic, which may be new or deleted.</param>
    /// <param name="isFirst">Asks the coordinator to keep any offset that a client has committed. Apache Kafka ignores that.</param>
    /// <exception cref="CommitFailedException">The consumer was removed from the group, or the group has rebalanced in the meantime.</exception>
    /// <exception cref="KafkaException">The coordinator refused an offset.</exception>
    public async Task CommitAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        MemberIdentity begun,
        Func<MemberIdentity> member,
        CancellationToken cancellation,
        bool waitsForTopics = true,
        bool isFirst = false)
    {
        if (offsets.Count == 0)
        {
            return;
        }

        MemberIdentity current = begun;
        string? unknown = null;
        short lastVersion = offsets.Values.All(static offset => offset.TopicId != Guid.Empty) ? short.MaxValue : LastVersionWithNames;
        await new InlineAwait(WithCoordinatorAsync(
            async node =>
            {
                if (current.IsOutside)
                {
                    throw new CommitFailedException(ErrorCode.UnknownMemberId);
                }

                // Another commit may turn the notes off while this one is in flight.
                bool mayHaveNotes = !_omitsNotes;
                OffsetCommitRequest request = Request(offsets, current);
                long start = options.Time.GetTimestamp();
                using var answer = await new InlineAwait<BrokerAnswer<OffsetCommitResponse>>(cluster.AskAsync(
                    node, ApiKey.OffsetCommit, version => ForVersion(request, version, isFirst), cancellation, lastVersion, isCoordination: true));
                commitLatency.Record(options.Time.GetElapsedTime(start).TotalMilliseconds);
                var refused = Refusals(request, answer.Response)
                    .OrderBy(static a => a.partition.ErrorCode == ErrorCode.UnknownTopicOrPartition)
                    .FirstOrDefault();
                if (refused.partition is null)
                {
                    return (ErrorCode.None, true);
                }

                ErrorCode error = refused.partition.ErrorCode;
                if (error == ErrorCode.UnknownTopicOrPartition && !waitsForTopics)
                {
                    // This error is sorted last, so the offsets of all known topics are stored.
                    unknown = refused.Name;
                    return (ErrorCode.None, true);
                }

                if (error == ErrorCode.OffsetMetadataTooLarge && mayHaveNotes && noteOf(refused.Name).Length > 0
                    && offsets.GetValueOrDefault(new TopicPartition(refused.Name, refused.partition.PartitionIndex))?.Metadata is "")
                {
                    _omitsNotes = true;
                    return (error, false);
                }

                if (error == ErrorCode.UnknownTopicId)
                {
                    // Either the topic is deleted, which the metadata will confirm, or the coordinator does not know it yet.
                    cluster.RequestUpdate();
                    return (error, false);
                }

                MemberIdentity now = member();
                if (IsOvertaken(error, current, now))
                {
                    current = now;
                    return (error, false);
                }

                if (error == ErrorCode.IllegalGeneration && now.IsRejoining && now.Term == current.Term)
                {
                    // This response has overtaken the JoinGroup response: the member is still in the group.
                    error = ErrorCode.RebalanceInProgress;
                }

                return (RetriableOrThrow(error, new(refused.Name, refused.partition.PartitionIndex)), false);
            },
            cancellation));
        if (unknown is not null)
        {
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"The offsets of {unknown} were not committed: the topic may have been deleted.");
        }
    }

    /// <summary>
    /// Whether the commit failed only because a rebalance ended while it was in flight, so that it can be retried in the new generation: within one membership,
    /// the consumer still owns the partitions that it read. It may not have received a new member epoch yet.
    /// </summary>
    private static bool IsOvertaken(ErrorCode error, MemberIdentity asked, MemberIdentity now) => error switch
    {
        _ when now.IsOutside || now.Term != asked.Term => false,
        ErrorCode.StaleMemberEpoch => true,
        ErrorCode.IllegalGeneration => now.Epoch > asked.Epoch,
        _ => false,
    };

    /// <summary>The partitions whose offsets were not stored, except those of deleted topics, for which there is nothing to keep.</summary>
    private IEnumerable<(string Name, OffsetCommitResponse.OffsetCommitResponsePartition partition)> Refusals(
        OffsetCommitRequest request, OffsetCommitResponse response) =>
        from topic in response.Topics
        from partition in topic.Partitions
        where partition.ErrorCode != ErrorCode.None
        let name = topic.TopicId == Guid.Empty ? topic.Name : request.Topics.Find(sent => sent.TopicId == topic.TopicId)?.Name ?? topic.Name
        where partition.ErrorCode != ErrorCode.UnknownTopicId || !IsDeleted(name, topic.TopicId)
        select (name, partition);

    private bool IsDeleted(string topic, Guid id) => cluster.View.FindTopic(topic) switch
    {
        null or { Error: ErrorCode.UnknownTopicOrPartition } => true,
        var current => current.Error == ErrorCode.None && current.Id != id,
    };

    private static (string Topic, Guid TopicId) TopicOf(KeyValuePair<TopicPartition, OffsetAndMetadata> offset) => (offset.Key.Topic, offset.Value.TopicId);

    private OffsetCommitRequest Request(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, MemberIdentity member) => new()
    {
        GroupId = GroupId,
        GenerationIdOrMemberEpoch = member.Epoch,
        MemberId = member.MemberId,
        GroupInstanceId = member.InstanceId,
        Topics = [.. offsets.GroupBy(TopicOf).Select(RequestOfTopic)],
    };

    private OffsetCommitRequest.OffsetCommitRequestTopic RequestOfTopic(
        IGrouping<(string Topic, Guid TopicId), KeyValuePair<TopicPartition, OffsetAndMetadata>> topic)
    {
        string note = NoteOf(topic.Key.Topic);
        return new()
        {
            Name = topic.Key.Topic,
            TopicId = topic.Key.TopicId,
            Partitions = [.. topic.Select(pair => new OffsetCommitRequest.OffsetCommitRequestPartition
            {
                PartitionIndex = pair.Key.Partition,
                CommittedOffset = pair.Value.Offset,
                CommittedLeaderEpoch = pair.Value.LeaderEpoch ?? -1,
                CommittedMetadata = pair.Value.Metadata is "" ? note : pair.Value.Metadata,
            })],
        };
    }

    /// <summary>The committed offsets. Partitions that have none are left out.</summary>
    /// <param name="partitions">Null asks for all offsets of the group, and does not wait for open transactions.</param>
    /// <param name="member">Returns the consumer's identity in the group.</param>
    /// <param name="cancellation">Cancels the retries.</param>
    /// <param name="unstable">If given, receives the partitions whose offsets are in an open transaction, and the call does not wait for them.</param>
    public Task<Dictionary<TopicPartition, OffsetAndMetadata>> FetchAsync(
        IReadOnlyCollection<TopicPartition>? partitions,
        Func<MemberIdentity> member,
        CancellationToken cancellation,
        HashSet<TopicPartition>? unstable = null) =>
        WithCoordinatorAsync(
            async node =>
            {
                MemberIdentity current = member();
                using var answer = await cluster.AskAsync(node, ApiKey.OffsetFetch, version => Request(partitions, current, version), cancellation, LastVersionWithNames, isCoordination: true).ConfigureAwait(false);
                return Read(answer.Response, answer.Version, unstable);
            },
            cancellation);

    private static OffsetCommitRequest ForVersion(OffsetCommitRequest request, short version, bool isFirst)
    {
        if (version < 7 && request.GroupInstanceId is not null)
        {
            throw new KafkaException(ErrorCode.UnsupportedVersion, "The broker does not support static members (group.instance.id).");
        }

        request.UnknownTaggedFields = isFirst && version >= FirstCommitWithTags
            ? [new RawTaggedField(ExtensionTags.RecordedStart, ReadOnlyMemory<byte>.Empty)]
            : null;
        return request;
    }

    /// <summary>Returns a retriable error, and throws any other.</summary>
    private static ErrorCode RetriableOrThrow(ErrorCode error, TopicPartition partition) => error switch
    {
        ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration or ErrorCode.StaleMemberEpoch or ErrorCode.RebalanceInProgress =>
            throw new CommitFailedException(error),
        _ when error.IsRetriable => error,
        _ => throw new KafkaException(error, $"The offset of {partition} was not committed: {error.Facts.Message}"),
    };

    private OffsetFetchRequest Request(IReadOnlyCollection<TopicPartition>? partitions, MemberIdentity member, short version)
    {
        // An older broker cannot list a group's offsets, so the group seems to have none.
        partitions ??= version < FirstFetchOfAll ? [] : null;
        var topics = partitions?.GroupBy(static partition => partition.Topic);
        // At every isolation level: wait for offsets that a transaction is about to commit. Otherwise a consumer that takes over the partition would start
        // before them (KIP-447).
        bool stable = version >= FirstFetchOfStable && partitions is not null;
        return version < FirstFetchVersionWithGroups
            ? new()
            {
                GroupId = GroupId,
                RequireStable = stable,
                Topics = topics is null ? null : [.. topics.Select(static topic => new OffsetFetchRequest.OffsetFetchRequestTopic { Name = topic.Key, PartitionIndexes = [.. topic.Select(static p => p.Partition)] })],
            }
            : new()
            {
                RequireStable = stable,
                Groups =
                [
                    new()
                    {
                        GroupId = GroupId,
                        MemberId = member.IsConsumerProtocol && version >= LastVersionWithNames ? member.MemberId : null,
                        MemberEpoch = member.IsConsumerProtocol && version >= LastVersionWithNames ? member.Epoch : -1,
                        Topics = topics is null ? null : [.. topics.Select(static topic => new OffsetFetchRequest.OffsetFetchRequestTopics { Name = topic.Key, PartitionIndexes = [.. topic.Select(static p => p.Partition)] })],
                    },
                ],
            };
    }

    private static (ErrorCode Error, Dictionary<TopicPartition, OffsetAndMetadata>? Committed) Read(
        OffsetFetchResponse response, short version, HashSet<TopicPartition>? unstable)
    {
        unstable?.Clear();
        Dictionary<TopicPartition, OffsetAndMetadata> committed = [];
        ErrorCode error = response.ErrorCode;
        if (version < FirstFetchVersionWithGroups)
        {
            foreach (var topic in response.Topics)
            {
                foreach (var partition in topic.Partitions)
                {
                    Add(topic.Name, partition.PartitionIndex, partition.CommittedOffset, partition.CommittedLeaderEpoch, partition.Metadata, partition.ErrorCode);
                }
            }
        }
        else if (response.Groups is [var group, ..])
        {
            error = group.ErrorCode;
            foreach (var topic in group.Topics)
            {
                foreach (var partition in topic.Partitions)
                {
                    Add(topic.Name, partition.PartitionIndex, partition.CommittedOffset, partition.CommittedLeaderEpoch, partition.Metadata, partition.ErrorCode);
                }
            }
        }

        return error switch
        {
            ErrorCode.None => (error, committed),
            _ when error.IsRetriable => (error, null),
            // The member was fenced, or has a new epoch: the next attempt sends its current identity.
            ErrorCode.UnknownMemberId or ErrorCode.StaleMemberEpoch => (error, null),
            _ => throw new KafkaException(error, $"Group {response.Groups.FirstOrDefault()?.GroupId}: {error.Facts.Message}"),
        };

        void Add(string topic, int partition, long offset, int epoch, string? metadata, ErrorCode partitionError)
        {
            if (partitionError == ErrorCode.UnstableOffsetCommit && unstable is not null)
            {
                unstable.Add(new(topic, partition));
                return;
            }

            error = error == ErrorCode.None && partitionError != ErrorCode.UnknownTopicOrPartition ? partitionError : error;
            if (partitionError == ErrorCode.None && offset >= 0)
            {
                committed[new(topic, partition)] = new(offset, metadata ?? "", epoch >= 0 ? epoch : null);
            }
        }
    }

    private async Task<TResult> WithCoordinatorAsync<TResult>(Func<int, Task<(ErrorCode Error, TResult? Result)>> ask, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                int node = await cluster.FindCoordinatorAsync(CoordinatorType.Group, GroupId, cancellation).ConfigureAwait(false);
                using IDisposable? watch = cluster.WatchCoordinator(CoordinatorType.Group, GroupId, node);
                var (error, result) = await new InlineAwait<(ErrorCode, TResult?)>(ask(node));
                if (error == ErrorCode.None)
                {
                    return result!;
                }

                if (error.Facts.RefreshesCoordinator)
                {
                    cluster.ForgetCoordinator(CoordinatorType.Group, GroupId);
                }
            }
            catch (KafkaException e) when (e.IsRetriable && e is not CommitFailedException)
            {
                cluster.ForgetCoordinator(CoordinatorType.Group, GroupId);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(backoff.After(attempt)), options.Time, cancellation).ConfigureAwait(false);
        }
    }
}
