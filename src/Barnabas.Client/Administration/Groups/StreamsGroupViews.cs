namespace Barnabas.Client.Administration.Groups;

/// <summary>Lets <c>barnabas top</c> and the console show a Streams group like a consumer group, since both commit offsets. Stateless.</summary>
internal static class StreamsGroupViews
{
    /// <summary>A member's assignment is the partitions that its active tasks read.</summary>
    public static ConsumerGroupDescription AsConsumers(this StreamsGroupDescription group) => new(
        group.GroupId,
        GroupType.Streams,
        group.State,
        group.Coordinator,
        group.Assignor ?? "",
        [
            .. group.Members.Select(member => new ConsumerGroupMember(
                member.MemberId, member.InstanceId, member.ClientId, member.Host, group.PartitionsOf(member.Assignment.ActiveTasks))
            {
                Silence = member.Silence,
            }),
        ],
        group.AuthorizedOperations);
}
