using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// The relation of a fetch request to a fetch session (KIP-227): it has none, opens one or continues one. Determines which partitions are read and which results
/// belong in the response. Owned by the request.
/// </summary>
internal sealed class FetchContext
{
    /// <summary>The partitions of a cluster bound the size of a session, but a client can invent any number of others.</summary>
    private const int MaxUnknownPartitions = 10_000;

    /// <summary>A client that is over its quota can go on adding partitions, which are not read and so not found to be unknown.</summary>
    private const int MaxDuePartitions = 1_000_000;

    private readonly FetchSessionCache _cache;
    private readonly FetchSession? _session;
    private readonly FetchSessionRequest _request;

    /// <summary>The terms of a request that opens a session. Other requests save the space.</summary>
    private StrongBox<FetchTerms>? _terms;

    /// <summary>Whether a session has the partitions, and goes on watching them after this request.</summary>
    private bool _isKept;

    private FetchContext(FetchSessionCache cache, FetchSession? session, FetchSessionRequest request)
    {
        _session = session;
        _cache = cache;
        _request = request;
        _isKept = session is not null;
        Watch = session?.Watch ?? new();
    }

    internal FetchWatch Watch { get; }

    internal bool IsEmpty => _session is null && _request.Partitions.Count == 0;

    /// <summary>Returns the context of a request, or an error if its session cannot continue.</summary>
    public static ErrorCode Resolve(
        FetchSessionCache cache,
        FetchSessionRequest request,
        out FetchContext? context)
    {
        context = null;
        if (request.Epoch is FetchSession.InitialEpoch or FetchSession.FinalEpoch)
        {
            if (request.SessionId != FetchSession.InvalidId && FindOwn(cache, request) is not null)
            {
                cache.Remove(request.SessionId);
            }

            context = new(cache, null, request);
            return ErrorCode.None;
        }

        var session = FindOwn(cache, request);
        if (session is null)
        {
            return ErrorCode.FetchSessionIdNotFound;
        }

        lock (session.Gate)
        {
            if (session.IsClosed)
            {
                return ErrorCode.FetchSessionIdNotFound;
            }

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

            if (!session.TryKeepPartitions())
            {
                cache.Remove(session.Id);
                return ErrorCode.FetchSessionIdNotFound;
            }

            if (session.Count == 0)
            {
                cache.Remove(session.Id);
                context = new(cache, null, request with { Partitions = [] });
                return ErrorCode.None;
            }

            session.Advance();
            context = new(cache, session, request);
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
                results.RemoveAll(static entry => !entry.Partition.HasNews(entry.Result, remember: true));
                foreach (var (partition, result) in results)
                {
                    if (result.Records.Length > 0)
                    {
                        session.MoveToEnd(partition);
                    }
                }
            }

            if (HasTooManyUnknown(results) || Watch.DueCount > MaxDuePartitions)
            {
                _cache.Remove(session.Id);
                return FetchSession.InvalidId;
            }

            return session.Id;
        }

        if (_request.Epoch != FetchSession.InitialEpoch || results.Count == 0 || HasTooManyUnknown(results))
        {
            return FetchSession.InvalidId;
        }

        foreach (var (partition, result) in results)
        {
            partition.HasNews(result, remember: true);
        }

        var opened = _cache.TryCreate(_request, Watch, _terms?.Value ?? default);
        _isKept = opened is not null;
        return opened?.Id ?? FetchSession.InvalidId;
    }

    /// <summary>Prepares the first read. Call <see cref="End"/> when the request is done.</summary>
    internal void Begin(in FetchTerms terms)
    {
        if (_session is null)
        {
            _terms = _request.Epoch == FetchSession.InitialEpoch ? new StrongBox<FetchTerms>(terms) : null;
            Watch.Add(_request.Partitions is List<FetchedPartition> list ? CollectionsMarshal.AsSpan(list) : [.. _request.Partitions]);
            return;
        }

        lock (_session.Gate)
        {
            _session.Apply(terms);
        }
    }

    /// <summary>Takes the results of a read, and returns those for the response: without a session, also the earlier ones of the partitions that are quiet.</summary>
    internal List<(FetchedPartition Partition, FetchPartitionResult Result)> EndRead(in FetchRound round, FetchLists lists)
    {
        Watch.EndRead(round, lists.Read, keepsResults: _session is null);
        if (_session is not null)
        {
            return lists.Read;
        }

        lists.KeepRead();
        return lists.All;
    }

    /// <summary>Stops watching the partitions, unless a session has them.</summary>
    internal void End()
    {
        for (int i = 0; !_isKept && i < _request.Partitions.Count; i++)
        {
            _request.Partitions[i].Watch?.Close();
        }
    }

    private static bool HasTooManyUnknown(List<(FetchedPartition Partition, FetchPartitionResult Result)> results) =>
        results.Count > MaxUnknownPartitions
        && results.Count(static entry => entry.Result.Error is ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId or ErrorCode.TopicAuthorizationFailed)
            > MaxUnknownPartitions;

    /// <summary>Session ids can be guessed, and anyone who could change a follower's session could report offsets in its name.</summary>
    private static FetchSession? FindOwn(FetchSessionCache cache, FetchSessionRequest request) =>
        cache.Find(request.SessionId) is { } session && session.Owner == request.Principal && session.IsFromFollower == request.IsFromFollower ? session : null;
}
