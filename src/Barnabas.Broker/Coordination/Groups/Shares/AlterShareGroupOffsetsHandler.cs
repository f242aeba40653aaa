using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using AlteredPartition = Barnabas.Protocol.Messages.AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponsePartition;
using AlteredTopic = Barnabas.Protocol.Messages.AlterShareGroupOffsetsResponse.AlterShareGroupOffsetsResponseTopic;

namespace Barnabas.Broker.Groups.Shares;

/// <summary>AlterShareGroupOffsets: sets the start offsets of a share group that has no members. v0 is the only version. Thread-safe.</summary>
internal sealed class AlterShareGroupOffsetsHandler(GroupCoordinator groups) : GroupApiHandler<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>
{
    /// <summary>Also needs READ on each topic, which is checked with the topic.</summary>
    private protected override AlterShareGroupOffsetsResponse? Authorize(RequestContext context, AlterShareGroupOffsetsRequest request) =>
        context.May(Right.ReadGroup, request.GroupId) ? null : Refused(ErrorCode.GroupAuthorizationFailed);

    protected override async Task<AlterShareGroupOffsetsResponse> AnswerAsync(RequestContext context, AlterShareGroupOffsetsRequest request)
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
        var answer = await groups.AskAsync<AlterShareGroupOffsetsResponse>(
            request.GroupId, (shard, decision, reply) => shard.Shares.Offsets.Alter(decision, request, reply)).ConfigureAwait(false);
        var response = answer.Response ?? Refused(answer.Error);
        if (response.ErrorCode == ErrorCode.None)
        {
            // Without the topic's id, which would show that it exists.
            response.Responses.InsertRange(0, allowed[false].Select(static topic => new AlteredTopic
            {
                TopicName = topic.TopicName,
                Partitions = topic.Partitions.ConvertAll(static partition => Denied(partition.PartitionIndex)),
            }));
        }

        return response;
    }

    private static AlterShareGroupOffsetsResponse Refused(ErrorCode error) => new() { ErrorCode = error, ErrorMessage = error.Facts.Message };

    private static AlteredPartition Denied(int partition) =>
        new() { PartitionIndex = partition, ErrorCode = ErrorCode.TopicAuthorizationFailed, ErrorMessage = ErrorCode.TopicAuthorizationFailed.Facts.Message };
}
