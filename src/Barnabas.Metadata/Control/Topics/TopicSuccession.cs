using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Decides on creating a topic that continues an earlier one with its name. If the request has a <see cref="TopicCondition"/>,
/// the same batch removes that topic, so the name is never free. Owned by the controller's loop.
/// </summary>
internal sealed class TopicSuccession(TopicControl topics, TopicDeletion deletion, ReplicaAssignment assignment)
{
    /// <summary>A request must not use up the epochs.</summary>
    private const int MaxRequestedEpoch = int.MaxValue / 2;

    /// <summary>ZooKeeper deletes a topic in steps, so there the request stays an ordinary creation.</summary>
    public static bool Handles(MetadataImage image, CreateTopicsRequest request) =>
        !image.Features.UsesZooKeeper && request.Topics.Exists(static topic => topic.UnknownTaggedFields?.Exists(
            static field => field.Tag is ExtensionTags.TopicCondition or ExtensionTags.TopicInheritance) == true);

    public ControllerResult<CreateTopicsResponse> Create(MetadataImage image, CreateTopicsRequest request, PartitionAdmission? admit)
    {
        if (request.Topics is not [var wanted])
        {
            return Refuse(request, new ApiError(ErrorCode.InvalidRequest, "A request that continues a topic must have no other topic."));
        }

        ApiError error = TopicConditions.Read(ExtensionTags.TopicInheritance, wanted.UnknownTaggedFields, out TopicInheritance? kept);
        IReadOnlyList<VersionedRecord> removal = [];
        if (error.IsFailure || (error = Remove(image, wanted, out removal)).IsFailure)
        {
            return Refuse(request, error);
        }

        TopicImage? replaced = image.Topics.Find(wanted.Name);
        IReadOnlyList<PartitionRegistration> removed = replaced?.Partitions ?? [];
        var created = topics.Create(
            image.After(removal),
            request,
            admit is null ? null : count => admit(count + removed.Count),
            replaced is null ? null : TopicShape.Of(image, replaced));
        if (created.Records.Count == 0)
        {
            return created;
        }

        // Some clients ignore a lower epoch even if the topic's id has changed, and keep sending to the former leader.
        int requested = Math.Clamp(kept?.MinLeaderEpoch ?? 0, 0, MaxRequestedEpoch);
        int epoch = removed.Select(static partition => partition.LeaderEpoch + 1).Append(requested).Max();
        var settings = created.Records.Select(static record => record.Message).OfType<ConfigRecord>()
            .ToDictionary(static record => record.Name, static record => record.Value!);

        // The request names the replicas only in order to keep them.
        VersionedRecord[] mark = replaced is { HasDefaultFactor: true } ? [DefaultFactor.Note(created.Reply.Topics[0].TopicId, isMarked: true)] : [];
        return ControllerResults.Of([.. removal, .. created.Records.Select(Inherit), .. mark], created.Reply);

        VersionedRecord Inherit(VersionedRecord record)
        {
            if (record.Message is not PartitionRecord placed)
            {
                return record;
            }

            // A broker that is down or cordoned gets no replica that the placer has not given it.
            List<int> earlier = kept?.Partitions.ElementAtOrDefault(placed.PartitionId)?.Replicas ?? [];
            assignment.Assign(image, placed.PartitionId, earlier, placed.Replicas.Count, out PartitionRegistration? partition);
            if (partition?.Isr.Length != earlier.Count || TieringGuards.CheckPlacement(image, settings, earlier).IsFailure)
            {
                partition = PartitionRegistration.FromRecord(placed);
            }

            partition = partition with { LeaderEpoch = epoch };
            return record with { Message = partition.ToRecord(placed.TopicId, placed.PartitionId, image.Features.MetadataVersion) };
        }
    }

    private static ControllerResult<CreateTopicsResponse> Refuse(CreateTopicsRequest request, ApiError error)
    {
        var results = request.Topics.ConvertAll(topic =>
            new CreateTopicsResponse.CreatableTopicResult { Name = topic.Name, ErrorCode = error.Code, ErrorMessage = error.Message });
        return ControllerResults.Reply(new CreateTopicsResponse { Topics = results });
    }

    /// <summary>There are no records if the request replaces no topic.</summary>
    private ApiError Remove(MetadataImage image, CreateTopicsRequest.CreatableTopic wanted, out IReadOnlyList<VersionedRecord> records)
    {
        records = [];
        ApiError error = TopicConditions.Read(ExtensionTags.TopicCondition, wanted.UnknownTaggedFields, out TopicCondition? condition);
        if (condition is null || (error = TopicConditions.Check(image, wanted.Name, condition)).IsFailure)
        {
            return error;
        }

        var request = new DeleteTopicsRequest { TopicNames = [wanted.Name] };
        var deleted = deletion.Delete(image, request, DeleteTopicsRequest.HighestVersion, admit: null, isReplacement: true);
        records = deleted.Records;
        return new ApiError(deleted.Reply.Responses[0].ErrorCode, deleted.Reply.Responses[0].ErrorMessage);
    }
}
