using Barnabas.Coordination.Catalog;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>Describes a share group for <c>ShareGroupDescribe</c>. Topics that no longer exist are left out.</summary>
internal static class ShareGroupDescription
{
    public static ShareGroupDescribeResponse.DescribedGroup Of(ShareGroup group, ITopicCatalog topics) => new()
    {
        GroupId = group.Id,
        GroupState = group.StateName,
        GroupEpoch = group.Epoch,
        AssignmentEpoch = group.AssignmentEpoch,
        AssignorName = ShareAssignor.Name,
        Members = [.. group.Members.Values.Select(member => Of(member, topics))],
    };

    private static ShareGroupDescribeResponse.Member Of(ShareMember member, ITopicCatalog topics) => new()
    {
        MemberId = member.Id,
        RackId = member.RackId,
        MemberEpoch = member.Epoch,
        ClientId = member.ClientId,
        ClientHost = member.ClientHost,
        SubscribedTopicNames = [.. member.Topics],
        Assignment = new()
        {
            TopicPartitions =
            [
                .. from assigned in member.Assigned.Topics
                   let topic = topics.Find(assigned.TopicId)
                   where topic is not null
                   select new ShareGroupDescribeResponse.TopicPartitions { TopicId = topic.Id, TopicName = topic.Name, Partitions = [.. assigned.Partitions] },
            ],
        },
    };
}
