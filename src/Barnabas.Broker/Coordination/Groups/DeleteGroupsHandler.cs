using Barnabas.Broker.Requests;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Groups;

/// <summary>
/// DeleteGroups: v1 and v2 change only the encoding. v3 adds an error message, which Apache Kafka fills only for failures of Streams groups' plug-in. A group
/// that is named more than once gets a single result. Thread-safe.
/// </summary>
internal sealed class DeleteGroupsHandler(GroupCoordinator groups) : GroupApiHandler<DeleteGroupsRequest, DeleteGroupsResponse>
{
    /// <summary>Needs DELETE on each group, which is checked with the group.</summary>
    private protected override DeleteGroupsResponse? Authorize(RequestContext context, DeleteGroupsRequest request) => null;

    protected override async Task<DeleteGroupsResponse> AnswerAsync(RequestContext context, DeleteGroupsRequest request) => new()
    {
        Results = await GroupsByPartition.AskAsync<DeleteGroupsResponse, DeleteGroupsResponse.DeletableGroupResult>(
            groups,
            memory: null,
            [.. request.GroupsNames.Distinct(StringComparer.Ordinal)],
            id => context.May(Right.DeleteGroup, id),
            (shard, decision, ids, reply) => shard.Administration.Delete(decision, ids, reply),
            static response => response.Results,
            static (id, error) => new() { GroupId = id, ErrorCode = error }).ConfigureAwait(false),
    };
}
