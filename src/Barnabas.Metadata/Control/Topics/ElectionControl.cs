using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Decides on requested elections (KIP-460) and on periodic ones, which return leadership to the preferred replicas and elect unclean leaders for leaderless
/// partitions that allow it. The image is the state; the controller's loop owns the due times.
/// </summary>
internal sealed class ElectionControl(ControllerOptions options, PartitionRules rules, PartitionIndex partitions)
{
    public const sbyte Unclean = 1;

    private const sbyte Preferred = 0;

    private readonly ElectionRound _balance = new(
        options.LeaderImbalanceCheckIntervalMs, partitions.Displaced, (image, topic, index) => ElectPreferred(rules, image, topic, index));

    private readonly ElectionRound _unclean = new(
        options.UncleanElectionIntervalMs, partitions.Leaderless, (image, topic, index) => ElectLeaderless(rules, image, topic, index));

    private bool _isNewTerm;

    public ControllerResult<ElectLeadersResponse> Elect(MetadataImage image, ElectLeadersRequest request)
    {
        if (request.ElectionType is not (Preferred or Unclean))
        {
            return ControllerResults.Reply(Refusal(request, ErrorCode.InvalidRequest, $"Unknown election type {request.ElectionType}"));
        }

        Election election = request.ElectionType == Unclean ? Election.Unclean : Election.Preferred;
        bool isNamed = request.TopicPartitions is not null;
        var records = new List<VersionedRecord>();
        var response = new ElectLeadersResponse();
        foreach (ElectLeadersRequest.TopicPartitionsData topic in request.TopicPartitions ?? AllOf(image.Topics))
        {
            var results = topic.Partitions.ConvertAll(partition => Result(partition, Elect(image, topic.Topic, partition, election, isNamed, records)));
            if (!isNamed)
            {
                results.RemoveAll(static result => result.ErrorCode == ErrorCode.ElectionNotNeeded);
            }

            response.ReplicaElectionResults.Add(new() { Topic = topic.Topic, PartitionResult = results });
        }

        return ControllerResults.InBatches(records, response);
    }

    /// <summary>The response to a request that fails as a whole.</summary>
    public static ElectLeadersResponse Refusal(ElectLeadersRequest request, ErrorCode error, string? message) => new()
    {
        ErrorCode = error,
        ReplicaElectionResults = (request.TopicPartitions ?? []).ConvertAll(topic => new ElectLeadersResponse.ReplicaElectionResult
        {
            Topic = topic.Topic,
            PartitionResult = topic.Partitions.ConvertAll(partition => Result(partition, new ApiError(error, message))),
        }),
    };

    /// <summary>Restarts the intervals when this node becomes the active controller.</summary>
    public void Restart(long nowMs)
    {
        _balance.Restart(nowMs);
        _unclean.Restart(nowMs);
        _isNewTerm = true;
    }

    public bool IsRebalanceDueAt(long timeMs) => options.AutoLeaderRebalance && timeMs >= _balance.DueMs;

    /// <summary>Runs the elections that are due. The reply says whether there may be more.</summary>
    public ControllerResult<bool> ElectWhenDue(MetadataImage image, ControllerContext context)
    {
        if (_isNewTerm)
        {
            _isNewTerm = false;
            if (ElectSoleReplicas(image) is [_, ..] records)
            {
                return ControllerResults.InBatches(records, true);
            }
        }

        if (IsRebalanceDueAt(context.MonotonicMs))
        {
            return ControllerResults.InBatches(_balance.Continue(image, context.MonotonicMs), true);
        }

        if (context.MonotonicMs >= _unclean.DueMs)
        {
            return ControllerResults.InBatches(_unclean.Continue(image, context.MonotonicMs), true);
        }

        return ControllerResults.Reply(false);
    }

    private static ElectLeadersResponse.PartitionResult Result(int partition, ApiError error) =>
        new() { PartitionId = partition, ErrorCode = error.Code, ErrorMessage = error.Message };

    private static List<ElectLeadersRequest.TopicPartitionsData> AllOf(TopicsImage topics) =>
        [.. InOrder(topics).Select(static topic => new ElectLeadersRequest.TopicPartitionsData { Topic = topic.Name, Partitions = [.. Enumerable.Range(0, topic.Partitions.Length)] })];

    private static IEnumerable<TopicImage> InOrder(TopicsImage topics) => topics.ById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal);

    private static VersionedRecord? ElectPreferred(PartitionRules rules, MetadataImage image, TopicImage topic, int index)
    {
        if (topic.Partitions[index].Leader == topic.Partitions[index].Replicas[0])
        {
            return null;
        }

        PartitionChange change = rules.Change(image, topic, index);
        change.Election = Election.Preferred;
        return change.Build();
    }

    private static VersionedRecord? ElectLeaderless(PartitionRules rules, MetadataImage image, TopicImage topic, int index) =>
        topic.Partitions[index].Leader == PartitionRegistration.NoLeader ? rules.Change(image, topic, index).Build() : null;

    /// <summary>
    /// If every replica has lost its log directory, moves one to a directory that is online, where its broker creates an empty log. The disk may only be
    /// unmounted, so this takes a request that names the partition. Apache Kafka never does this, so nobody expects it of an election for all partitions.
    /// </summary>
    private static void RestartEmpty(BrokerRegistration chosen, PartitionChange change)
    {
        change.Relocation = (chosen.Id, chosen.Directories.MinBy(directory => chosen.CordonedDirectories?.Contains(directory) == true));
        change.IsAcceptableLeader = broker => broker == chosen.Id;
        change.Isr = change.Isr.Remove(chosen.Id);
        change.UncleanShutdownReplica = chosen.Id;
    }

    private ApiError Elect(MetadataImage image, string name, int index, Election election, bool isNamed, List<VersionedRecord> records)
    {
        if (image.Topics.Find(name) is not { } topic)
        {
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"No such topic as {name}");
        }

        if (topic.Partition(index) is not { } partition)
        {
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"No such partition as {name}-{index}");
        }

        if (election == Election.Unclean ? partition.Leader != PartitionRegistration.NoLeader : partition.Leader == partition.Replicas[0])
        {
            return new ApiError(ErrorCode.ElectionNotNeeded, "Leader election not needed for topic partition.");
        }

        PartitionChange change = rules.Change(image, topic, index);
        change.Election = election;
        change.IsOverdue = true;
        if (election == Election.Unclean && Candidates.BrokerToRestartOn(image.Cluster, partition) is { } chosen)
        {
            if (!isNamed)
            {
                string remedy = $"To give up the records, name the partition: {Candidates.ForcedElection(name, index)}";
                return new ApiError(ErrorCode.EligibleLeadersNotAvailable, $"No replica has its log directory. {remedy}");
            }

            RestartEmpty(chosen, change);
        }

        if (change.Build() is { } record)
        {
            records.Add(record);
            return ApiError.None;
        }

        return election == Election.Unclean
            ? new ApiError(ErrorCode.EligibleLeadersNotAvailable, "Eligible topic partition leaders are not available.")
            : new ApiError(ErrorCode.PreferredLeaderNotAvailable, "The preferred leader was not available.");
    }

    /// <summary>Completes an unfencing that the former controller has left half done. Partitions with several replicas are reviewed all the time.</summary>
    private List<VersionedRecord> ElectSoleReplicas(MetadataImage image) =>
    [
        .. partitions.Leaderless(image)
            .Where(one => one.Topic.Partitions[one.Index].Replicas is [var only] && image.Cluster.IsActive(only))
            .Select(one => ElectLeaderless(rules, image, one.Topic, one.Index))
            .OfType<VersionedRecord>(),
    ];
}
