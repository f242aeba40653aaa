using Barnabas.Broker.Requests;
using Barnabas.Protocol.Messages;
using static Barnabas.Broker.Changes.Change;

namespace Barnabas.Broker.Changes;

/// <summary>Describes changes of groups and their offsets. Stateless.</summary>
internal static class GroupChanges
{
    private const string ReasonOfAdmins = "member was removed by an admin";

    public static IEnumerable<Change> Of(OffsetCommitRequest request, OffsetCommitResponse response, RequestContext context)
    {
        var outcomes = new Outcomes<(string, int)>(response.Topics.SelectMany(
            static topic => topic.Partitions, static (topic, result) => ((topic.Name, result.PartitionIndex), result.ErrorCode)));
        return request.Topics.SelectMany(topic => OfPartitions(
            $"reset the offsets of group {Quote(request.GroupId)} in",
            topic.Name,
            topic.Partitions.Select(asked => new Change(
                outcomes[(topic.Name, asked.PartitionIndex)],
                $"{asked.PartitionIndex} to {asked.CommittedOffset}{OldOffset(context, topic.Name, asked.PartitionIndex)}"))))
            .OfGroup(request.GroupId);
    }

    public static IEnumerable<Change> Of(OffsetDeleteRequest request, OffsetDeleteResponse response, RequestContext context) =>
        response.Topics.SelectMany(topic => OfPartitions(
            $"deleted the offsets of group {Quote(request.GroupId)} in",
            topic.Name,
            topic.Partitions.Select(result => new Change(
                Either(response.ErrorCode, result.ErrorCode),
                $"{result.PartitionIndex}{OldOffset(context, topic.Name, result.PartitionIndex)}"))))
            .OfGroup(request.GroupId);

    public static IEnumerable<Change> Of(DeleteGroupsResponse response) =>
        response.Results.Select(static result => new Change(result.ErrorCode, $"deleted group {Quote(result.GroupId)}")
            .Needs(Right.DescribeGroup, result.GroupId));

    /// <summary>A member that leaves by itself knows its id, and gives another reason.</summary>
    public static IEnumerable<Change> Of(LeaveGroupRequest request, LeaveGroupResponse response)
    {
        foreach (var (member, result) in request.Members.Zip(response.Members))
        {
            if (member.MemberId.Length == 0 || member.Reason?.StartsWith(ReasonOfAdmins, StringComparison.Ordinal) == true)
            {
                yield return new Change(
                    Either(response.ErrorCode, result.ErrorCode),
                    $"removed member {Quote(member.GroupInstanceId ?? member.MemberId)} from group {Quote(request.GroupId)}")
                    .Needs(Right.DescribeGroup, request.GroupId);
            }
        }
    }

    public static IEnumerable<Change> Of(AlterShareGroupOffsetsRequest request, AlterShareGroupOffsetsResponse response)
    {
        var outcomes = new Outcomes<(string, int)>(response.Responses.SelectMany(
            static topic => topic.Partitions, static (topic, result) => ((topic.TopicName, result.PartitionIndex), result.ErrorCode)));
        return request.Topics.SelectMany(topic => OfPartitions(
            $"reset the offsets of share group {Quote(request.GroupId)} in",
            topic.TopicName,
            topic.Partitions.Select(asked => new Change(
                Either(response.ErrorCode, outcomes[(topic.TopicName, asked.PartitionIndex)]),
                $"{asked.PartitionIndex} to {asked.StartOffset}"))))
            .OfGroup(request.GroupId);
    }

    public static IEnumerable<Change> Of(DeleteShareGroupOffsetsRequest request, DeleteShareGroupOffsetsResponse response) =>
        response.Responses.Select(topic => new Change(
            Either(response.ErrorCode, topic.ErrorCode),
            $"deleted the offsets of share group {Quote(request.GroupId)} in topic {Quote(topic.TopicName)}")
            .Needs(Right.DescribeTopic, topic.TopicName))
            .OfGroup(request.GroupId);

    private static IEnumerable<Change> OfGroup(this IEnumerable<Change> changes, string group) =>
        changes.Select(change => change.Needs(Right.DescribeGroup, group));

    private static string OldOffset(RequestContext context, string topic, int partition) =>
        Was(context.Change?.OldOffsets?.GetValueOrDefault((topic, partition)));
}
