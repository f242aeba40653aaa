using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// The share sessions of a broker, one for each group and member, and at most <c>group.share.max.share.sessions</c>. None is ever evicted. Thread-safe, with
/// one lock, under which no other is taken.
/// </summary>
internal sealed class ShareSessions(SharePartitions leaders, SharingContext context)
{
    public const int OpeningEpoch = 0, FinalEpoch = -1;

    /// <summary>A consumer needs one.</summary>
    public const int MaxPerConnection = 100;

    /// <summary>The length of a UUID with hyphens, which is what Apache Kafka allows.</summary>
    private const int MaxMemberId = 36;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Group, string Member), ShareSession> _sessions = [];
    private readonly int _limit = context.Configuration.Get(SharingConfigs.GroupShareMaxShareSessions);

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _sessions.Count;
            }
        }
    }

    /// <summary>The checks that ShareFetch and ShareAcknowledge have in common, in Apache Kafka's order.</summary>
    public ApiError Check(RequestContext request, string? groupId, string? memberId) =>
        context.Image().Features.LevelOf(FeatureName.ShareVersion) < 1
            ? new(ErrorCode.UnsupportedVersion, "Share groups are switched off in this cluster. They need KRaft mode and the feature share.version=1.")
        : groupId is null ? new(ErrorCode.InvalidRequest, "The request has no group id.")
        : !request.May(Right.ReadGroup, groupId) ? Refusals.OfGroup
        : memberId is not { Length: > 0 and <= MaxMemberId } ? new(ErrorCode.InvalidRequest, $"The member id must have 1 to {MaxMemberId} characters.")
        : default;

    /// <summary>
    /// Opens a session; returns null if there are too many. On the same connection the member keeps its records. A session on another connection is closed,
    /// because the member has given up that connection even if this broker has not noticed yet.
    /// </summary>
    public ShareSession? Open(RequestContext request, string groupId, string memberId)
    {
        ShareSession? earlier;
        ShareSession session;
        lock (_gate)
        {
            earlier = _sessions.GetValueOrDefault((groupId, memberId));
            if ((earlier is null && _sessions.Count >= _limit)
                || (earlier?.Connection != request.Connection && CountOn(request.Connection) >= MaxPerConnection))
            {
                return null;
            }

            session = _sessions[(groupId, memberId)] =
                earlier?.Connection == request.Connection ? earlier : new(groupId, memberId, request.Connection, leaders, context);
        }

        if (session == earlier)
        {
            session.CancelPoll();
            session.Reopen();
        }
        else
        {
            earlier?.Close();
            session.TieTo(request, () => Close(session));
        }

        return session;
    }

    /// <summary>Finds the session of a request that does not open one, and checks its epoch.</summary>
    public ApiError Continue(string groupId, string memberId, int epoch, out ShareSession? session)
    {
        lock (_gate)
        {
            session = _sessions.GetValueOrDefault((groupId, memberId));
        }

        if (session is null || (epoch != FinalEpoch && !session.TryAdvance(epoch)))
        {
            return ShareErrors.Of(session is null ? ErrorCode.ShareSessionNotFound : ErrorCode.InvalidShareSessionEpoch);
        }

        session.CancelPoll();
        return default;
    }

    public void Close(ShareSession session)
    {
        lock (_gate)
        {
            if (_sessions.GetValueOrDefault((session.GroupId, session.Holder.MemberId)) == session)
            {
                _sessions.Remove((session.GroupId, session.Holder.MemberId));
            }
        }

        session.Close();
    }

    private int CountOn(ClientConnection connection) => _sessions.Values.Count(session => session.Connection == connection);
}
