using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Changes;

/// <summary>Finds what a rule or the cluster's policy has refused. The authorizer reports the refusals of ACLs. Stateless.</summary>
internal static class RefusedChanges
{
    /// <summary>The text of each is the reason. A response without room for it gets that of the rules in the image.</summary>
    public static IEnumerable<Change> In(IResponse response, MetadataImage image) => response switch
    {
        CreateTopicsResponse created => created.Topics.SelectMany(static one => OfTopic(one.Name, one.ErrorCode, one.ErrorMessage)),
        CreatePartitionsResponse grown => grown.Results.SelectMany(static one => OfTopic(one.Name, one.ErrorCode, one.ErrorMessage)),
        AlterPartitionReassignmentsResponse moved => moved.Responses.SelectMany(
            static topic => topic.Partitions.SelectMany(one => OfTopic(topic.Name, one.ErrorCode, one.ErrorMessage)).Take(1)),
        AlterConfigsResponse altered => altered.Responses.SelectMany(
            static one => OfSettings(one.ResourceType, one.ResourceName, one.ErrorCode, one.ErrorMessage)),
        IncrementalAlterConfigsResponse altered => altered.Responses.SelectMany(
            static one => OfSettings(one.ResourceType, one.ResourceName, one.ErrorCode, one.ErrorMessage)),
        DeleteTopicsResponse deleted => deleted.Responses.SelectMany(one => OfTopic(
            one.Name ?? KafkaUuid.ToText(one.TopicId), one.ErrorCode, one.ErrorMessage ?? Ask(image, one.Name, TopicRules.Of(image).CheckDeletion))),
        DeleteRecordsResponse emptied => emptied.Topics.SelectMany(topic => topic.Partitions.DistinctBy(static one => one.ErrorCode).SelectMany(
            one => OfTopic(topic.Name, one.ErrorCode, Ask(image, topic.Name, TopicRules.Of(image).CheckRecordDeletion)))),
        _ => [],
    };

    private static string? Ask(MetadataImage image, string? name, Func<TopicShape, ApiError> check) =>
        name is not null && image.Topics.Find(name) is { } topic ? check(TopicShape.Of(image, topic)).Message : null;

    private static Change[] OfTopic(string name, ErrorCode error, string? reason) => Of(Right.DescribeTopic, name, error, reason);

    private static Change[] OfSettings(sbyte type, string name, ErrorCode error, string? reason) =>
        (ConfigResourceType)type == ConfigResourceType.Topic ? OfTopic(name, error, reason) : Of(Right.DescribeCluster, Acl.ClusterName, error, reason);

    /// <summary>Other errors are mistakes and not refusals, and their messages may quote a secret.</summary>
    private static Change[] Of(Right right, string name, ErrorCode error, string? reason) =>
        error is ErrorCode.PolicyViolation or ErrorCode.TopicDeletionDisabled
            ? [new Change(error, reason ?? error.Facts.Message).Needs(right, name)]
            : [];
}
