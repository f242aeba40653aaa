using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Surveys;

/// <summary>What the description of a group adds to its listing.</summary>
/// <param name="State">Kafka before 2.6 lists groups without it.</param>
/// <param name="Count">Of the members.</param>
/// <param name="Topics">In which the members have partitions. Null if that cannot be told.</param>
internal sealed record Membership(string State, int Count, string[]? Topics);

/// <summary>Asks one coordinator which topics its groups' members have, in one request a protocol. Stateless.</summary>
internal static class AssignmentSurvey
{
    /// <summary>Leaves out empty groups.</summary>
    public static async Task<Dictionary<string, Membership>> AskAsync(BrokerCalls calls, int coordinator, GroupFacts[] groups)
    {
        Dictionary<string, Membership> assigned = [];
        var active = groups.Where(static group => group.State is not ("Empty" or "Dead"));
        foreach (var names in active.GroupBy(static group => group.Type.ToLowerInvariant(), static group => group.Name))
        {
            switch (names.Key)
            {
                case "consumer":
                    var consumers = await calls.SendAsync(coordinator, new ConsumerGroupDescribeRequest { GroupIds = [.. names] });
                    consumers.Groups.ForEach(group => assigned[group.GroupId] = new(group.GroupState, group.Members.Count, TopicsOf(group)));
                    break;
                case "streams":
                    var streams = await calls.SendAsync(coordinator, new StreamsGroupDescribeRequest { GroupIds = [.. names] });
                    streams.Groups.ForEach(group => assigned[group.GroupId] = new(group.GroupState, group.Members.Count, TopicsOf(group)));
                    break;
                default:
                    using (var classic = await calls.AskAsync(coordinator, new DescribeGroupsRequest { Groups = [.. names] }, short.MaxValue))
                    {
                        classic.Response.Groups.ForEach(group => assigned[group.GroupId] = new(group.GroupState, group.Members.Count, TopicsOf(group)));
                    }

                    break;
            }
        }

        return assigned;
    }

    private static string[]? TopicsOf(ConsumerGroupDescribeResponse.DescribedGroup described) =>
        described.ErrorCode != ErrorCode.None ? null :
        [
            .. from member in described.Members
               from topic in member.Assignment.TopicPartitions
               select topic.TopicName,
        ];

    private static string[]? TopicsOf(StreamsGroupDescribeResponse.DescribedGroup described) =>
        described.ErrorCode != ErrorCode.None ? null :
        [
            .. from member in described.Members
               from tasks in member.Assignment.ActiveTasks
               join part in described.Topology?.Subtopologies ?? [] on tasks.SubtopologyId equals part.SubtopologyId
               from topic in part.SourceTopics.Concat(part.RepartitionSourceTopics.Select(static source => source.Name))
               select topic,
        ];

    private static string[]? TopicsOf(DescribeGroupsResponse.DescribedGroup described)
    {
        // During a rebalance, a classic group reports no assignment.
        if (described.ErrorCode != ErrorCode.None || described.GroupState.EndsWith("Rebalance", StringComparison.Ordinal))
        {
            return null;
        }

        try
        {
            return [.. ClassicGroupCalls.MembersOf(described).SelectMany(static member => member.Assignment, static (_, id) => id.Topic)];
        }
        catch (KafkaException e) when (e.Code == ErrorCode.InconsistentGroupProtocol)
        {
            // Clients write these bytes, so one group's nonsense must not count as a failure of the broker.
            return null;
        }
    }
}
