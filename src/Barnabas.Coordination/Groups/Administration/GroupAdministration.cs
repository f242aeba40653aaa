using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Administration;

/// <summary>Lists, describes and deletes the groups of a shard. Stateless; owned by the shard's loop.</summary>
internal sealed class GroupAdministration(GroupTable groups, GroupOffsets offsets, ClassicMembership classic, ILogger logger)
{
    internal ShareOffsets? Shares { get; init; }

    /// <summary>
    /// <c>ListGroups</c>: returns the groups that match one of the states and one of the types, ignoring case. An empty filter matches everything.
    /// </summary>
    public void List(Decision decision, ListGroupsRequest request, PendingReply<ListGroupsResponse> reply)
    {
        HashSet<string> states = new(request.StatesFilter.Select(state => state.Trim()), StringComparer.OrdinalIgnoreCase);
        if (states.Contains("not_ready"))
        {
            // Kafka's filter spells this state of Streams groups differently from its responses.
            states.Add(nameof(StreamsGroupState.NotReady));
        }

        HashSet<string> types = new(request.TypesFilter, StringComparer.OrdinalIgnoreCase);
        decision.Reply(reply, new ListGroupsResponse
        {
            Groups =
            [
                .. groups.All
                    .Where(group => (states.Count == 0 || states.Contains(group.StateName)) && (types.Count == 0 || types.Contains(group.TypeName)))
                    .Select(group => new ListGroupsResponse.ListedGroup
                    {
                        GroupId = group.Id,
                        ProtocolType = group.ProtocolType,
                        GroupState = group.StateName,
                        GroupType = group.TypeName,
                    }),
            ],
        });
    }

    /// <summary>
    /// <c>DescribeGroups</c>: a group that does not exist or does not use the classic protocol is reported as dead, and from version 6 on as an
    /// error.
    /// </summary>
    public void Describe(
        Decision decision, ClientOrigin origin, IReadOnlyList<string> groupIds, PendingReply<DescribeGroupsResponse> reply, MemberSilence? silence = null)
    {
        var response = new DescribeGroupsResponse { Groups = [.. groupIds.Select(id => classic.Describe(id, origin.ApiVersion))] };
        response.Groups.ForEach(group => silence?.AddTo(group, decision));
        decision.Reply(reply, response);
    }

    /// <summary>
    /// <c>DeleteGroups</c>: deletes each group together with its offsets or share state, in a single batch if they fit in one. A group that is named twice is
    /// deleted once.
    /// </summary>
    public void Delete(Decision decision, IReadOnlyList<string> groupIds, PendingReply<DeleteGroupsResponse> reply) =>
        new GroupDeletion(groups, offsets, Shares, groupIds, reply, logger).Continue(decision);
}
