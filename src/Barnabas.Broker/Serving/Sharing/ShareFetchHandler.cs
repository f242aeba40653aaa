using Barnabas.Broker.Listeners;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// ShareFetch (KIP-932): v0 belonged to the early access in Kafka 4.0, and no broker serves it any more. v2 can limit the records strictly (KIP-1206), and
/// renews locks (KIP-1222). A request's acknowledgements are stored before it acquires anything, so no lock runs while it waits for them. Thread-safe.
/// </summary>
internal sealed class ShareFetchHandler(ShareSessions sessions, SharingContext sharing, LeaderHints hints, CancellationToken stopping)
    : ApiHandler<ShareFetchRequest, ShareFetchResponse>
{
    private const sbyte BatchOptimized = 0, RecordLimit = 1;

    public override short LowestVersion => 1;

    /// <summary>Needs READ on the group, which <see cref="ShareSessions.Check"/> checks, and READ on each topic.</summary>
    private protected override ShareFetchResponse? Authorize(RequestContext context, ShareFetchRequest request) => null;

    protected override async ValueTask<ShareFetchResponse?> AnswerAsync(RequestContext context, ShareFetchRequest request)
    {
        long began = sharing.Time.GetTimestamp();
        var acknowledgements = new RequestAcknowledgements(request);
        bool? isPaused = SharePauseField.In(request.UnknownTaggedFields);
        context.ReleaseBody();
        var error = Admit(context, request, acknowledgements.Partitions.Count > 0, out var session);
        if (error.IsFailure)
        {
            if (error.Code == ErrorCode.ShareSessionLimitReached && request.MaxWaitMs > 0)
            {
                // A client retries at once.
                using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.ConnectionClosed, stopping);
                await sharing.Threads.Delay(TimeSpan.FromMilliseconds(request.MaxWaitMs), sharing.Time, ended.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return new() { ErrorCode = error.Code, ErrorMessage = error.Message };
        }

        session!.Holder.IsPaused = isPaused == true;
        acknowledgements.Begin(context, session!, sharing);
        var response = new ShareFetchResponse
        {
            ThrottleTimeMs = context.Quotas?.FetchDelayMs ?? 0,
            UnknownTaggedFields = SharePauseField.Of(isPaused),
        };

        // A request that only acknowledges, or changes the session, sets one of these limits to 0.
        int maxRecords = request.MaxBytes == 0 ? 0 : request.MaxRecords;
        SharePoll? poll = null;
        if (request.ShareSessionEpoch == ShareSessions.FinalEpoch)
        {
            sessions.Close(session!);
        }
        else if (!request.IsRenewAck && response.ThrottleTimeMs == 0)
        {
            int maxBytes = Math.Min(Math.Min(request.MaxBytes, sharing.Configuration.FetchMaxBytes), context.Quotas?.MaxFetchBytes ?? int.MaxValue);
            var limits = new SharePollLimits(Math.Min(request.MinBytes, maxBytes), maxBytes, maxRecords, request.ShareAcquireMode == BatchOptimized);
            poll = new(context, session!, limits, sharing.Time);
            poll.Begin();
        }

        await acknowledgements.EndAsync(session!, sharing).ConfigureAwait(false);
        var left = TimeSpan.FromMilliseconds(maxRecords > 0 ? request.MaxWaitMs : 0) - sharing.Time.GetElapsedTime(began);
        Fill(response, poll is null ? [] : await poll.RunAsync(left).ConfigureAwait(false), acknowledgements);
        response.AcquisitionLockTimeoutMs = session!.LockDurationMs;
        hints.AddTo(response, context);
        return response;
    }

    /// <summary>Checks the request, and opens or updates its session.</summary>
    private ApiError Admit(RequestContext context, ShareFetchRequest request, bool acknowledges, out ShareSession? session)
    {
        session = null;
        var error = sessions.Check(context, request.GroupId, request.MemberId);
        if (error.IsFailure)
        {
            return error;
        }

        if (ErrorOf(request, acknowledges) is { } reason)
        {
            return new(ErrorCode.InvalidRequest, reason);
        }

        if (request.ShareSessionEpoch != ShareSessions.OpeningEpoch)
        {
            error = sessions.Continue(request.GroupId!, request.MemberId!, request.ShareSessionEpoch, out session);
        }
        else if ((session = sessions.Open(context, request.GroupId!, request.MemberId!)) is null)
        {
            error = new ApiError(
                ErrorCode.ShareSessionLimitReached,
                "The broker has as many share sessions as group.share.max.share.sessions allows, "
                + $"or this connection has {ShareSessions.MaxPerConnection}.");
        }

        if (!error.IsFailure && request.ShareSessionEpoch != ShareSessions.FinalEpoch && session!.Update(request) is { IsFailure: true } refusal)
        {
            sessions.Close(session);
            return refusal;
        }

        return error;
    }

    private static string? ErrorOf(ShareFetchRequest request, bool acknowledges) => request switch
    {
        { IsRenewAck: true } and not { MaxBytes: 0, MinBytes: 0, MaxRecords: 0, MaxWaitMs: 0 } =>
            "A fetch with IsRenewAck must set MaxBytes, MinBytes, MaxRecords and MaxWaitMs to 0.",
        { ShareAcquireMode: not (BatchOptimized or RecordLimit) } => $"There is no ShareAcquireMode {request.ShareAcquireMode}.",
        { ShareSessionEpoch: ShareSessions.OpeningEpoch } when acknowledges => "The request that opens a share session cannot acknowledge records.",
        _ => null,
    };

    /// <summary>A response has the partitions with records, errors or acknowledgements, and those that are new or had an error before.</summary>
    private static void Fill(ShareFetchResponse response, PolledPartition[] polled, RequestAcknowledgements acknowledgements)
    {
        Dictionary<Guid, ShareFetchResponse.ShareFetchableTopicResponse> topics = [];
        Dictionary<(Guid, int), ShareFetchResponse.PartitionData> acknowledged = [];
        foreach (var partition in acknowledgements.Partitions)
        {
            var data = acknowledged[(partition.TopicId, partition.Index)] = Add(partition.TopicId, partition.Index);
            (data.AcknowledgeErrorCode, data.AcknowledgeErrorMessage) = (partition.Error.Code, partition.Error.Message);
        }

        foreach (var partition in polled)
        {
            var asked = partition.Asked;
            if (partition.Deliveries is not null || partition.Error.IsFailure || asked.LastError != ErrorCode.None)
            {
                var data = acknowledged.GetValueOrDefault((asked.TopicId, asked.Index)) ?? Add(asked.TopicId, asked.Index);
                (data.ErrorCode, data.ErrorMessage, asked.LastError) = (partition.Error.Code, partition.Error.Message, partition.Error.Code);
                data.Records = partition.Records is { } records ? new RecordData(records) : new RecordData(partition.Excerpt);
                foreach (var (first, last, count) in partition.Deliveries ?? [])
                {
                    data.AcquiredRecords.Add(new() { FirstOffset = first, LastOffset = last, DeliveryCount = count });
                }
            }
        }

        ShareFetchResponse.PartitionData Add(Guid topicId, int index)
        {
            if (!topics.TryGetValue(topicId, out var topic))
            {
                response.Responses.Add(topics[topicId] = topic = new() { TopicId = topicId });
            }

            topic.Partitions.Add(new() { PartitionIndex = index, Records = RecordData.Empty });
            return topic.Partitions[^1];
        }
    }
}
