using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Groups.Streams;

namespace Barnabas.Broker.Groups;

/// <summary>Names the members that a group's rebalance is waiting for. Runs on the shard's loop.</summary>
internal static class RebalanceBlockers
{
    private const int MaxNamed = 5;

    /// <summary>One line for each member. Empty if the group is not rebalancing.</summary>
    public static List<string> Of(Group? group)
    {
        var awaited = group switch
        {
            ClassicGroup classic => Of(classic),
            ConsumerGroup consumers => Of(consumers),
            ShareGroup { IsEmpty: false, Failure: { } failure } =>
                [$"the share state of new partitions, which the share coordinator refused with {failure.Error}"],
            StreamsGroup { State: StreamsGroupState.Reconciling } streams => Of(streams),
            _ => [],
        };
        List<string> lines = [.. awaited.Take(MaxNamed).Select(static what => $"the rebalance is waiting for {what}")];
        return awaited.Count() - lines.Count is > 0 and int others ? [.. lines, $"the rebalance is waiting for {others} more"] : lines;
    }

    private static IEnumerable<string> Of(ClassicGroup group) => group.State switch
    {
        ClassicGroupState.PreparingRebalance =>
        [
            .. group.Members.Where(static member => !member.AwaitsJoin)
                .Select(static member => $"{Name(member.Id, member.ClientId, member.ClientHost)} to rejoin"),
            .. group.PendingMembers.Select(static id => $"the new member {id} to join"),
        ],
        ClassicGroupState.CompletingRebalance when group.FindMember(group.LeaderId!) is { AwaitsSync: false } leader =>
            [$"{Name(leader.Id, leader.ClientId, leader.ClientHost)}, the leader, to send the assignment"],
        _ => [],
    };

    /// <summary>Members that wait for partitions are left out, because they are held up by the others.</summary>
    private static IEnumerable<string> Of(ConsumerGroup consumers) =>
        from member in consumers.Members.Values
        where !member.IsReconciledTo(consumers.AssignmentEpoch) && member.State != MemberState.UnreleasedPartitions
            && consumers.State == ConsumerGroupState.Reconciling
        let what = member.Epoch == ConsumerMember.LeftForNowEpoch ? "to come back"
            : member.State == MemberState.UnrevokedPartitions ? "to give up partitions"
            : "to fetch its new assignment"
        select $"{Name(member.Id, member.ClientId, member.ClientHost)} {what}";

    private static IEnumerable<string> Of(StreamsGroup streams) =>
        from member in streams.Members.Values
        where !member.IsReconciledTo(streams.AssignmentEpoch) && member.State != StreamsMemberState.UnreleasedTasks
        let what = member.Epoch == ConsumerMember.LeftForNowEpoch ? "to come back"
            : member.State == StreamsMemberState.UnrevokedTasks ? "to give up tasks"
            : "to fetch its new assignment"
        select $"{Name(member.Id, member.ClientId, member.ClientHost)} {what}";

    private static string Name(string id, string clientId, string host) => $"member {id} (client {clientId} at {host.TrimStart('/')})";
}
