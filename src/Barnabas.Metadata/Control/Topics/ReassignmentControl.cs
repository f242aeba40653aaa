using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Starts, cancels and lists partition reassignments (KIP-455). A reassignment completes automatically when the new replicas are in sync, see
/// <see cref="PartitionChange"/>. Stateless: the image is the state.
/// </summary>
internal sealed class ReassignmentControl(PartitionRules rules, ReplicaAssignment assignment, TopicDefaults defaults)
{
    /// <summary>The maximum number of partitions that one request may reassign, because it is appended as one batch.</summary>
    private const int MaxPartitionsPerRequest = 10_000;

    public ControllerResult<AlterPartitionReassignmentsResponse> Alter(MetadataImage image, AlterPartitionReassignmentsRequest request)
    {
        var records = new List<VersionedRecord>();
        var response = new AlterPartitionReassignmentsResponse
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
            ErrorMessage = null,
            Responses = request.Topics.ConvertAll(topic => new AlterPartitionReassignmentsResponse.ReassignableTopicResponse
            {
                Name = topic.Name,
                Partitions = topic.Partitions.ConvertAll(partition =>
                {
                    ApiError error = Alter(image, topic.Name, partition, request.AllowReplicationFactorChange, records);
                    return new AlterPartitionReassignmentsResponse.ReassignablePartitionResponse
                    {
                        PartitionIndex = partition.PartitionIndex,
                        ErrorCode = error.Code,
                        ErrorMessage = error.Message,
                    };
                }),
            }),
        };
        records.AddRange(NotesOf(image, request, response));
        return ControllerResults.Of(records, response);
    }

    public static ListPartitionReassignmentsResponse List(MetadataImage image, ListPartitionReassignmentsRequest request)
    {
        var response = new ListPartitionReassignmentsResponse { ErrorMessage = null };
        IEnumerable<(TopicImage? Topic, IEnumerable<int> Partitions)> asked = request.Topics is { } topics
            ? topics.Select(topic => (image.Topics.Find(topic.Name), topic.PartitionIndexes.AsEnumerable()))
            : image.Topics.ById.Values
                .Where(static topic => topic.Partitions.Any(static partition => Reassignment.Of(partition).IsUnderWay))
                .OrderBy(static topic => topic.Name, StringComparer.Ordinal)
                .Select(static topic => ((TopicImage?)topic, Enumerable.Range(0, topic.Partitions.Length)));
        foreach (var (topic, indexes) in asked)
        {
            List<ListPartitionReassignmentsResponse.OngoingPartitionReassignment> moving =
            [
                .. from index in indexes
                   let partition = topic?.Partition(index)
                   where partition is not null && Reassignment.Of(partition).IsUnderWay
                   select new ListPartitionReassignmentsResponse.OngoingPartitionReassignment
                   {
                       PartitionIndex = index,
                       Replicas = [.. partition.Replicas],
                       AddingReplicas = [.. partition.AddingReplicas],
                       RemovingReplicas = [.. partition.RemovingReplicas],
                   },
            ];
            if (moving.Count > 0)
            {
                response.Topics.Add(new() { Name = topic!.Name, Partitions = moving });
            }
        }

        return response;
    }

    private static bool IsOfBalancer(AlterPartitionReassignmentsRequest.ReassignablePartition asked) =>
        ExtensionField.Has(ExtensionTags.BalancerMove, asked.UnknownTaggedFields);

    /// <summary>Whoever names a partition's replicas has chosen them, even if they are the present ones.</summary>
    private static IEnumerable<VersionedRecord> NotesOf(
        MetadataImage image, AlterPartitionReassignmentsRequest request, AlterPartitionReassignmentsResponse response) =>
        from pair in request.Topics.Zip(response.Responses)
        let topic = image.Topics.Find(pair.First.Name)
        where topic is { HasDefaultFactor: true }
        from partition in pair.First.Partitions.Zip(pair.Second.Partitions)
        where partition is { First.Replicas: not null, Second.ErrorCode: ErrorCode.None }
        group partition.First by topic.Id into accepted
        select DefaultFactor.Note(accepted.Key, isMarked: accepted.All(IsOfBalancer));

    private ApiError Alter(
        MetadataImage image,
        string name,
        AlterPartitionReassignmentsRequest.ReassignablePartition asked,
        bool allowsReplicationFactorChange,
        List<VersionedRecord> records)
    {
        if (image.Topics.Find(name) is not { } topic)
        {
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"Unable to find a topic named {name}.");
        }

        if (topic.Partition(asked.PartitionIndex) is not { } partition)
        {
            return new ApiError(ErrorCode.UnknownTopicOrPartition, $"Unable to find partition {name}:{asked.PartitionIndex}.");
        }

        if (records.Count == MaxPartitionsPerRequest)
        {
            return new ApiError(ErrorCode.PolicyViolation, $"A request can move {MaxPartitionsPerRequest} partitions at most.");
        }

        // The balancer may have planned before the choice.
        if (IsOfBalancer(asked) && !topic.HasDefaultFactor && asked.Replicas?.Count > Reassignment.Of(partition).Target.Length)
        {
            return new ApiError(ErrorCode.InvalidReplicationFactor, $"The replicas of {name} have been chosen, so it no longer grows.");
        }

        IEnumerable<int> added = asked.Replicas?.Except(partition.Replicas) ?? [];
        if (TieringGuards.CheckPlacement(image, image.Configurations.OfTopic(name), added) is { IsFailure: true } lack)
        {
            return lack;
        }

        PartitionChange change = rules.Change(image, topic, asked.PartitionIndex);
        ApiError error = asked.Replicas is { } target
            ? Begin(image, partition, target, allowsReplicationFactorChange, change)
            : Cancel($"{name}:{asked.PartitionIndex}", partition, change);
        if (!error.IsFailure && asked.Replicas is { Count: var replicas } && replicas != TopicShape.ReplicasOf(partition))
        {
            TopicShape shape = TopicShape.Of(image, topic) with { Replicas = TopicShape.ReplicasOf(partition), Defaults = defaults.In(image) };
            error = TopicRules.Of(image).CheckChange(shape, shape with { Replicas = replicas });
        }

        if (!error.IsFailure && change.Build() is { } record)
        {
            records.Add(record);
        }

        return error;
    }

    private ApiError Begin(MetadataImage image, PartitionRegistration partition, List<int> target, bool allowsReplicationFactorChange, PartitionChange change)
    {
        ApiError error = assignment.Check(image, target, null, partition.Replicas);
        if (error.IsFailure)
        {
            return error;
        }

        Reassignment present = Reassignment.Of(partition);
        if (!allowsReplicationFactorChange && target.Count != present.Target.Length)
        {
            return new ApiError(ErrorCode.InvalidReplicationFactor, $"The replication factor is changed from {present.Target.Length} to {target.Count}");
        }

        change.Assignment = Reassignment.To(partition, target);
        change.Election = Election.Online;
        return assignment.CheckCount(change.Assignment.Replicas.Length);
    }

    private static ApiError Cancel(string name, PartitionRegistration partition, PartitionChange change)
    {
        Reassignment present = Reassignment.Of(partition);
        if (!present.IsUnderWay)
        {
            return new ApiError(ErrorCode.NoReassignmentInProgress);
        }

        if (partition.Isr.Any(present.Original.Contains) && !change.KeepsEnoughCopies(present.Original))
        {
            // The new replicas that are needed stay until the old ones have caught up.
            change.Assignment = Reassignment.To(partition, present.Original);
            return ApiError.None;
        }

        change.Assignment = new(present.Original, [], []);
        change.Isr = partition.Isr.RemoveRange(present.Adding);
        if (change.Isr.IsEmpty)
        {
            if (change.Election != Election.Unclean)
            {
                return new ApiError(
                    ErrorCode.InvalidReplicaAssignment, $"Unable to revert partition assignment for {name} because it would require an unclean leader election.");
            }

            int[] alive = [.. present.Original.Where(change.IsAcceptableLeader)];
            if (alive.Length == 0)
            {
                return new ApiError(ErrorCode.InvalidReplicaAssignment, $"Unable to revert partition assignment for {name} because none of the replicas is available.");
            }

            change.ElectAmong(alive);
        }

        return ApiError.None;
    }
}
