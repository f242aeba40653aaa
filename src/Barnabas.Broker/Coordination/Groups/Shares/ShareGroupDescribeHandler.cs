using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using DescribedGroup = Barnabas.Protocol.Messages.ShareGroupDescribeResponse.DescribedGroup;

namespace Barnabas.Broker.Groups.Shares;

/// <summary>ShareGroupDescribe: the members of share groups and their partitions. v1 is the only version. Thread-safe.</summary>
internal sealed class ShareGroupDescribeHandler(GroupCoordinator groups) : GroupApiHandler<ShareGroupDescribeRequest, ShareGroupDescribeResponse>
{
    /// <summary>Needs DESCRIBE on each group and on all topics that are assigned in it, which is checked with the group.</summary>
    private protected override ShareGroupDescribeResponse? Authorize(RequestContext context, ShareGroupDescribeRequest request) => null;

    protected override async Task<ShareGroupDescribeResponse> AnswerAsync(RequestContext context, ShareGroupDescribeRequest request)
    {
        if (!groups.OffersShareGroups)
        {
            return new() { Groups = request.GroupIds.ConvertAll(static id => Refused(id, ErrorCode.UnsupportedVersion, ShareGroupsPart.Disabled)) };
        }

        var described = await GroupsByPartition.AskAsync<ShareGroupDescribeResponse, DescribedGroup>(
            groups,
            context.Memory,
            request.GroupIds,
            id => context.May(Right.DescribeGroup, id),
            static (shard, decision, ids, reply) => decision.Reply(
                reply,
                new() { Groups = [.. ids.Select(id => id.Length == 0 ? Refused(id, ErrorCode.InvalidGroupId) : shard.Shares.Describe(id, decision.Topics))] }),
            static response => response.Groups,
            static (id, error) => Refused(id, error)).ConfigureAwait(false);
        if (request.IncludeAuthorizedOperations)
        {
            foreach (var group in described.Where(static group => group.ErrorCode == ErrorCode.None))
            {
                group.AuthorizedOperations = context.OperationsOnGroup(group.GroupId);
            }
        }

        return new() { Groups = context.Authorizer is null ? described : described.ConvertAll(group => Disclose(context, group)) };
    }

    private static DescribedGroup Disclose(RequestContext context, DescribedGroup group) =>
        group.Members.SelectMany(static member => member.Assignment.TopicPartitions)
            .DistinctBy(static topic => topic.TopicName)
            .All(topic => context.May(Right.DescribeTopic, topic.TopicName))
            ? group
            : Refused(group.GroupId, ErrorCode.TopicAuthorizationFailed, "The group reads a topic that the client may not describe.");

    private static DescribedGroup Refused(string id, ErrorCode error, string? message = null) =>
        new() { GroupId = id, ErrorCode = error, ErrorMessage = message };
}
