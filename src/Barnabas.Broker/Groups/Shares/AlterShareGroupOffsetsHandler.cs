using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using AlteredTopic = Barnabas.Protocol.Messages.AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponseTopic;

namespace Barnabas.Broker.Groups.Shares;

/// <summary>AlterShareGroupOffsets: sets the start offsets of a share group that has no members. v0 is the only version. Thread-safe.</summary>
internal sealed class AlterShareGroupOffsetsHandler(GroupCoordinator groups) : GroupApiHandler<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>
{
    /// <summary>Also needs READ on each topic, which is checked with the topic.</summary>
    private protected override AlterShareGroupOffsetsResponse? Authorize(RequestContext context, AlterShareGroupOffsetsRequest request) =>
        context.May(Right.ReadGroup, request.GroupId) ? null : new() { ErrorCode = ErrorCode.GroupAuthorizationFailed };

    protected override async Task<AlterShareGroupOffsetsResponse> AnswerAsync(RequestContext context, AlterShareGroupOffsetsRequest request)
    {
        if (!groups.OffersShareGroups)
        {
            return new() { ErrorCode = ErrorCode.UnsupportedVersion, ErrorMessage = ShareGroupsPart.Disabled };
        }

        if (request.GroupId.Length == 0)
        {
            return new() { ErrorCode = ErrorCode.InvalidGroupId };
        }

        var allowed = request.Topics.ToLookup(topic => context.May(Right.ReadTopic, topic.TopicName));
        request.Topics = [.. allowed[true]];
        var answer = await groups.AskAsync<AlterShareGroupOffsetsResponse>(
            request.GroupId, (shard, decision, reply) => shard.Shares.Offsets.Alter(decision, request, reply)).ConfigureAwait(false);
        var response = answer.Response ?? new() { ErrorCode = answer.Error };
        if (response.ErrorCode == ErrorCode.None)
        {
            // Without the topic's id, which would show that it exists.
            response.Responses.InsertRange(0, allowed[false].Select(static topic => new AlteredTopic
            {
                TopicName = topic.TopicName,
                Partitions = topic.Partitions.ConvertAll<AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponsePartition>(
                    static partition => new() { PartitionIndex = partition.PartitionIndex, ErrorCode = ErrorCode.TopicAuthorizationFailed }),
            }));
        }

        return response;
    }
}
