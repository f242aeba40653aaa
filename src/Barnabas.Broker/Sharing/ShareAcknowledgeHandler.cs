using Barnabas.Broker.Listeners;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// ShareAcknowledge (KIP-932): v0 belonged to the early access in Kafka 4.0, and no broker serves it any more. v2 renews locks (KIP-1222). Thread-safe.
/// </summary>
internal sealed class ShareAcknowledgeHandler(ShareSessions sessions, SharingContext sharing, LeaderHints hints)
    : ApiHandler<ShareAcknowledgeRequest, ShareAcknowledgeResponse>
{
    public override short LowestVersion => 1;

    /// <summary>Needs READ on the group, which <see cref="ShareSessions.Check"/> checks, and READ on each topic.</summary>
    private protected override ShareAcknowledgeResponse? Authorize(RequestContext context, ShareAcknowledgeRequest request) => null;

    protected override async ValueTask<ShareAcknowledgeResponse?> AnswerAsync(RequestContext context, ShareAcknowledgeRequest request)
    {
        ShareSession? session = null;
        var error = sessions.Check(context, request.GroupId, request.MemberId);
        error = error.IsFailure ? error
            : request.ShareSessionEpoch == ShareSessions.OpeningEpoch ? new(ErrorCode.InvalidShareSessionEpoch, "Only ShareFetch can open a share session.")
            : sessions.Continue(request.GroupId!, request.MemberId!, request.ShareSessionEpoch, out session);
        if (error.IsFailure)
        {
            return new() { ErrorCode = error.Code, ErrorMessage = error.Message };
        }

        var partitions = AcknowledgementsOf(request);
        context.ReleaseBody();
        foreach (var partition in partitions.Values)
        {
            partition.Begin(context, session!, sharing);
        }

        if (request.ShareSessionEpoch == ShareSessions.FinalEpoch)
        {
            sessions.Close(session!);
        }

        var response = new ShareAcknowledgeResponse { AcquisitionLockTimeoutMs = session!.LockDurationMs };
        OrderedDictionary<Guid, ShareAcknowledgeResponse.ShareAcknowledgeTopicResponse> topics = [];
        foreach (var partition in partitions.Values)
        {
            await partition.EndAsync(sharing.Metrics).ConfigureAwait(false);
            if (!topics.TryGetValue(partition.TopicId, out var topic))
            {
                response.Responses.Add(topics[partition.TopicId] = topic = new() { TopicId = partition.TopicId });
            }

            topic.Partitions.Add(new() { PartitionIndex = partition.Index, ErrorCode = partition.Error.Code, ErrorMessage = partition.Error.Message });
        }

        hints.AddTo(response, context);
        return response;
    }

    private static OrderedDictionary<(Guid, int), PartitionAcknowledgements> AcknowledgementsOf(ShareAcknowledgeRequest request)
    {
        OrderedDictionary<(Guid, int), PartitionAcknowledgements> partitions = [];
        foreach (var topic in request.Topics)
        {
            foreach (var asked in topic.Partitions)
            {
                var partition = partitions[(topic.TopicId, asked.PartitionIndex)] = new(topic.TopicId, asked.PartitionIndex, request.IsRenewAck);
                foreach (var batch in asked.AcknowledgementBatches)
                {
                    partition.Add(batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes);
                }
            }
        }

        return partitions;
    }
}
