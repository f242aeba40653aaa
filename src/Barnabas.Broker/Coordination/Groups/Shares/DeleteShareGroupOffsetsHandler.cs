using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using DeletedTopic = Barnabas.Protocol.Messages.DeleteShareGroupOffsetsResponse.DeleteShareGroupOffsetsResponseTopic;

namespace Barnabas.Broker.Groups.Shares;

/// <summary>DeleteShareGroupOffsets: deletes the state that a share group without members has for some topics. v0 is the only version. Thread-safe.</summary>
internal sealed class DeleteShareGroupOffsetsHandler(GroupCoordinator groups) : GroupApiHandler<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>
{
    /// <summary>Also needs READ on each topic, which is checked with the topic.</summary>
    private protected override DeleteShareGroupOffsetsResponse? Authorize(RequestContext context, DeleteShareGroupOffsetsRequest request) =>
        context.May(Right.DeleteGroup, request.GroupId) ? null : Refused(ErrorCode.GroupAuthorizationFailed);

    protected override async Task<DeleteShareGroupOffsetsResponse> AnswerAsync(RequestContext context, DeleteShareGroupOffsetsRequest request)
    {
        if (!groups.OffersShareGroups)
        {
            return new() { ErrorCode = ErrorCode.UnsupportedVersion, ErrorMessage = ShareGroupsPart.Disabled };
        }

        if (request.GroupId.Length == 0)
        {
            return Refused(ErrorCode.InvalidGroupId);
        }

        var allowed = request.Topics.ToLookup(topic => context.May(Right.ReadTopic, topic.TopicName));
        request.Topics = [.. allowed[true]];
        var answer = await groups.AskAsync<DeleteShareGroupOffsetsResponse>(
            request.GroupId, (shard, decision, reply) => shard.Shares.Offsets.Delete(decision, request, reply)).ConfigureAwait(false);
        var response = answer.Response ?? Refused(answer.Error);
        if (response.ErrorCode == ErrorCode.None)
        {
            response.Responses.InsertRange(0, allowed[false].Select(static topic => Denied(topic.TopicName)));
        }

        return response;
    }

    private static DeleteShareGroupOffsetsResponse Refused(ErrorCode error) => new() { ErrorCode = error, ErrorMessage = error.Facts.Message };

    private static DeletedTopic Denied(string topic) =>
        new() { TopicName = topic, ErrorCode = ErrorCode.TopicAuthorizationFailed, ErrorMessage = ErrorCode.TopicAuthorizationFailed.Facts.Message };
}
