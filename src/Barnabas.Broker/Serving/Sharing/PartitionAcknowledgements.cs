using System.Runtime.InteropServices;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Sharing;

/// <summary>The acknowledgements of one request for one partition, which succeed or fail together. Owned by the request.</summary>
internal sealed class PartitionAcknowledgements(Guid topicId, int index, bool mayRenew)
{
    private readonly List<Acknowledgement> _ranges = [];
    private ValueTask<ApiError> _outcome;

    public Guid TopicId => topicId;

    public int Index => index;

    /// <summary>Final after <see cref="End"/>.</summary>
    public ApiError Error { get; private set; }

    public Task Ended => _outcome.IsCompleted ? Task.CompletedTask : _outcome.AsTask();

    /// <summary>Adds a batch of the request, which has one type for all its offsets or one for each.</summary>
    public void Add(long first, long last, List<sbyte> types)
    {
        if (Error.IsFailure)
        {
            return;
        }

        if (ErrorOf(first, last, types) is { } reason)
        {
            Error = new(ErrorCode.InvalidRequest, $"The acknowledgement of offsets {first} to {last} {reason}.");
            return;
        }

        for (int i = 0; i < types.Count; i++)
        {
            var range = new Acknowledgement(first + i, types.Count == 1 ? last : first + i, (AcknowledgeType)types[i]);
            if (_ranges.Count > 0 && _ranges[^1].Type == range.Type && _ranges[^1].Last == range.First - 1)
            {
                _ranges[^1] = _ranges[^1] with { Last = range.Last };
            }
            else
            {
                _ranges.Add(range);
            }
        }
    }

    /// <summary>Applies the acknowledgements to their share partition, which starts to write them.</summary>
    public void Begin(RequestContext request, ShareSession session, SharingContext context)
    {
        var error = Error.IsFailure ? Error : ShareErrors.Of(request.RefusalOfTopic(Right.ReadTopic, null, topicId));
        error = error.IsFailure ? error : ShareErrors.Of(context.Partitions.Find(topicId, index, out _));
        _outcome = error.IsFailure || _ranges.Count == 0 ? new(error)
            : session.LeaderOf(topicId, index) is { } leader ? leader.AcknowledgeAsync(session.Holder, CollectionsMarshal.AsSpan(_ranges))
            : new(ShareErrors.NothingHeld);
    }

    /// <summary>Takes the outcome. A write that is still in flight counts as failed, although it may yet succeed.</summary>
    public void End(ShareMetrics metrics)
    {
        Error = _outcome.IsCompleted ? _outcome.Result : ShareErrors.Unconfirmed;
        if (!Error.IsFailure)
        {
            metrics.OnAcknowledged(_ranges);
        }
    }

    private string? ErrorOf(long first, long last, List<sbyte> types) =>
        first > last ? "ends before it begins"
        : first < (_ranges.Count > 0 ? _ranges[^1].Last : -1) ? "is out of order"
        : types.Count == 0 || (types.Count > 1 && last - first != types.Count - 1) ? "needs one type, or one for each offset"
        : types.Exists(static type => type is < 0 or > (sbyte)AcknowledgeType.Renew) ? "has an unknown type"
        : !mayRenew && types.Contains((sbyte)AcknowledgeType.Renew) ? "renews a lock, which needs IsRenewAck and version 2"
        : null;
}
