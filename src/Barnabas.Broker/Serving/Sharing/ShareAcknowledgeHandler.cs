using Barnabas.Broker.Listeners;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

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

        var acknowledgements = new RequestAcknowledgements(request);
        session!.Holder.IsPaused = SharePauseField.In(request.UnknownTaggedFields) == true;
        context.ReleaseBody();
        acknowledgements.Begin(context, session!, sharing);
        if (request.ShareSessionEpoch == ShareSessions.FinalEpoch)
        {
            sessions.Close(session!);
        }

        await acknowledgements.EndAsync(session!, sharing).ConfigureAwait(false);
        var response = new ShareAcknowledgeResponse { AcquisitionLockTimeoutMs = session!.LockDurationMs };
        OrderedDictionary<Guid, ShareAcknowledgeResponse.ShareAcknowledgeTopicResponse> topics = [];
        foreach (var partition in acknowledgements.Partitions)
        {
            if (!topics.TryGetValue(partition.TopicId, out var topic))
            {
                response.Responses.Add(topics[partition.TopicId] = topic = new() { TopicId = partition.TopicId });
            }

            topic.Partitions.Add(new() { PartitionIndex = partition.Index, ErrorCode = partition.Error.Code, ErrorMessage = partition.Error.Message });
        }

        hints.AddTo(response, context);
        return response;
    }
}
