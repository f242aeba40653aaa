using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using static Barnabas.Differential.Tests.Wire.StreamsRequests;

namespace Barnabas.Differential.Tests.Access;

/// <summary>
/// The rows of the access matrix about Streams groups. Their changelog asks for too many replicas, so it stays missing whoever may create it.
/// </summary>
internal static class StreamsRows
{
    private const string Group = "known-streams";
    private const sbyte AssignmentDelayed = 5;

    public static Row[] All { get; } =
    [
        Row.Of(cell => JoinOf(GroupOf(cell), cell.Topic), reduce: OnlyRights) with { IsConcurrent = false },
        new("StreamsGroupDescribe", ApiKey.StreamsGroupDescribe, async cell =>
        {
            await cell.Node.Admin.PrepareAsync(JoinOf(Group, Known.Topic), 0);
            await cell.Peer.AskAsync(
                new StreamsGroupDescribeRequest { GroupIds = [cell.Exists ? Group : "other"], IncludeAuthorizedOperations = true },
                cell.Version,
                reduce: described => described.Groups.ForEach(group => (group.GroupEpoch, group.AssignmentEpoch, group.Members) = (0, 0, [])));
        }),
        Row.Of(cell => new StreamsGroupTopologyDescriptionUpdateRequest { GroupId = GroupOf(cell), MemberId = "member" }),
    ];

    private static string GroupOf(Cell cell) => cell.Exists ? Group : "missing-streams";

    private static StreamsGroupHeartbeatRequest JoinOf(string group, string topic) =>
        Join(group, "member", Reader(topic, new StreamsGroupHeartbeatRequest.TopicInfo { Name = "known-changelog", ReplicationFactor = 9 }));

    /// <summary>Leaves out what depends on time. Kafka has no message for a topic that the client may not describe, while ours names the topic.</summary>
    private static void OnlyRights(StreamsGroupHeartbeatResponse response)
    {
        (response.MemberEpoch, response.ErrorMessage) = (0, null);
        response.Status?.RemoveAll(static status => status.StatusCode == AssignmentDelayed);
        response.Status?.ForEach(
            static status => status.StatusDetail = status.StatusDetail.Contains("Unauthorized to CREATE", StringComparison.Ordinal) ? "denied" : "");
    }
}
