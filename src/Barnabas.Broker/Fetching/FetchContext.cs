using System.ComponentModel;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// The relation of a fetch request to a fetch session (KIP-227): it has none, opens one or continues one. Determines the requested partitions and which results
/// belong in the response. Owned by the request.
/// </summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FetchContext
{
    private readonly FetchSessionCache? _cacheToOpenIn;
    private readonly FetchSession? _session;
    private readonly FetchSessionRequest _request;

    private FetchContext(IReadOnlyList<FetchedPartition> partitions, FetchSession? session, FetchSessionCache? cacheToOpenIn, FetchSessionRequest request)
    {
        Partitions = partitions;
        _session = session;
        _cacheToOpenIn = cacheToOpenIn;
        _request = request;
    }

    public IReadOnlyList<FetchedPartition> Partitions { get; }

    /// <summary>Returns the context of a request, or an error if its session cannot continue.</summary>
    public static ErrorCode Resolve(
        FetchSessionCache cache,
        FetchSessionRequest request,
        out FetchContext? context)
    {
        context = null;
        bool opens = request.Epoch is FetchSession.InitialEpoch;
        if (opens || request.Epoch == FetchSession.FinalEpoch)
        {
            if (request.SessionId != FetchSession.InvalidId && FindOwn(cache, request) is not null)
            {
                cache.Remove(request.SessionId);
            }

            context = new(request.Partitions, null, opens ? cache : null, request);
            return ErrorCode.None;
        }

        var session = FindOwn(cache, request);
        if (session is null)
        {
            return ErrorCode.FetchSessionIdNotFound;
        }

        lock (session.Gate)
        {
            if (session.Epoch != request.Epoch)
            {
                return ErrorCode.InvalidFetchSessionEpoch;
            }

            if (session.UsesTopicIds != request.UsesTopicIds)
            {
                return ErrorCode.FetchSessionTopicIdError;
            }

            foreach (var partition in request.Partitions)
            {
                session.Put(partition);
            }

            foreach (var key in request.Forgotten)
            {
                session.Forget(key);
            }

            if (session.Count == 0)
            {
                cache.Remove(session.Id);
                context = new([], null, null, request);
                return ErrorCode.None;
            }

            session.Advance();
            context = new([.. session.Partitions], session, null, request);
            return ErrorCode.None;
        }
    }

    /// <summary>
    /// Removes the results that do not belong in the response, and returns the response's session id (0 if there is none). Called once, with the final results.
    /// The removed ones have no records.
    /// </summary>
    public int Conclude(List<(FetchedPartition Partition, FetchPartitionResult Result)> results)
    {
        if (_session is { } session)
        {
            lock (session.Gate)
            {
                results.RemoveAll(entry => !entry.Partition.HasNews(entry.Result, remember: true));
                foreach (var (partition, result) in results)
                {
                    if (result.Records.Length > 0)
                    {
                        session.MoveToEnd(partition);
                    }
                }
            }

            return session.Id;
        }

        if (_cacheToOpenIn is null || results.Count == 0)
        {
            return FetchSession.InvalidId;
        }

        foreach (var (partition, result) in results)
        {
            partition.HasNews(result, remember: true);
        }

        return _cacheToOpenIn.TryCreate(Partitions, _request.UsesTopicIds, _request.IsFromFollower, _request.Principal)?.Id ?? FetchSession.InvalidId;
    }

    /// <summary>Session ids can be guessed, and anyone who could change a follower's session could report offsets in its name.</summary>
    private static FetchSession? FindOwn(FetchSessionCache cache, FetchSessionRequest request) =>
        cache.Find(request.SessionId) is { } session && session.Owner == request.Principal && session.IsFromFollower == request.IsFromFollower ? session : null;
}
