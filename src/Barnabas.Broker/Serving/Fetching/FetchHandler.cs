using System.Runtime.CompilerServices;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// Fetch: v0 and v1 return message format v0, v2 and v3 return format v1 (both down-converted), later versions return record batches. v3 limits the size of the
/// whole response, but always returns at least one batch; v4 adds the isolation level; v7 sessions (KIP-227); v9 leader epochs; v10 zstd; v12 reports log
/// divergence; v13 identifies topics by id; v15 moves the replica id into a tagged field; v16 names the current leader. Thread-safe.
/// </summary>
internal sealed class FetchHandler : ApiHandler<FetchRequest, FetchResponse>
{
    private const short FirstVersionWithRacks = 11;
    private const short FirstVersionWithTopicIds = 13;
    private const short FirstVersionWithReplicaState = 15;

    private readonly FetchReader _reader;
    private readonly FlushConfirmations _confirmations;
    private readonly FetchSessionCache _sessions;
    private readonly FetchDownConverter _downConverter;
    private readonly FollowerPolls _followers;
    private readonly ReplicationThrottle _throttle;
    private readonly LeaderHints _hints;
    private readonly int _fetchMaxBytes;
    private readonly TimeProvider _time;

    internal FetchHandler(
        PartitionTable partitions,
        FetchSessionCache sessions,
        FetchDownConverter downConverter,
        FollowerPolls followers,
        ReplicationThrottle throttle,
        LeaderHints hints,
        int fetchMaxBytes,
        TimeProvider time)
    {
        _reader = new FetchReader(partitions);
        _confirmations = new FlushConfirmations(partitions);
        _sessions = sessions;
        _downConverter = downConverter;
        _followers = followers;
        _throttle = throttle;
        _hints = hints;
        _fetchMaxBytes = fetchMaxBytes;
        _time = time;
    }

    /// <summary>Followers need CLUSTER_ACTION, consumers READ on each topic: see <see cref="FetchRights"/>.</summary>
    private protected override FetchResponse? Authorize(RequestContext context, FetchRequest request) => null;

    /// <summary>Copies all that the poll needs out of the request.</summary>
    protected override ValueTask<FetchResponse?> AnswerAsync(RequestContext context, FetchRequest request)
    {
        short version = context.ApiVersion;
        bool claimsToFollow = ReplicaIdOf(request, version) >= 0;
        bool isFollower = claimsToFollow && context.May(Right.ClusterAction);
        context.IsFromFollower = isFollower;
        context.Network?.IsOfFollower = isFollower;
        if (request.UnknownTaggedFields is { } fields && ExtensionField.Find<FlushConfirmation>(ExtensionTags.FlushConfirmation, fields) is { } confirmation)
        {
            // A sender without the right expects no response either. Its fetches are refused, and say why.
            if (isFollower)
            {
                Confirm(context, request, confirmation);
            }

            return new ValueTask<FetchResponse?>(result: null);
        }

        var error = FetchContext.Resolve(_sessions, SessionOf(request, version, isFollower, context.Connection), out var fetch);
        if (fetch is null)
        {
            return new(new FetchResponse { ErrorCode = error });
        }

        if (isFollower)
        {
            context.Quotas?.Exempt();
            _followers.OnFetch(ReplicaIdOf(request, version), FlushDelay.In(request.UnknownTaggedFields));
        }

        if (context.Quotas?.FetchDelayMs is > 0 and int delayMs)
        {
            return new(new FetchResponse { SessionId = fetch.Conclude([]), ThrottleTimeMs = delayMs });
        }

        int maxBytes = Math.Min(Math.Min(request.MaxBytes, _fetchMaxBytes), context.Quotas?.MaxFetchBytes ?? int.MaxValue);
        if (FetchDownConverter.Converts(version) && context.Memory is { } memory)
        {
            maxBytes = Math.Min(maxBytes, memory.Budget.MaxConvertedBytes() / 4);
        }

        var limits = new FetchLimits(
            maxBytes,
            Math.Min(request.MinBytes, maxBytes),
            (IsolationLevel)request.IsolationLevel,
            AtLeastOneBatch: version >= 3,
            ReplicaIdOf(request, version))
        {
            ReplicaEpoch = version >= FirstVersionWithReplicaState ? request.ReplicaState.ReplicaEpoch : -1,
            MayReadFollowers = version >= FirstVersionWithRacks,
            Rack = request.RackId,
            WantsArrivals = version >= ArrivalField.FirstFetchVersion && (isFollower || ArrivalField.IsRequested(request.UnknownTaggedFields)),
            MemoryOwner = context.Memory?.Owner,
            Rights = context.Authorizer is null || isFollower ? null : new(context, claimsToFollow),
        };
        fetch.Begin(isFollower ? new(limits, _followers.ActiveEpochOf(limits.ReplicaId), null, null)
            : context.Authorizer is { } authorizer ? new(limits, null, authorizer.AclsVersion, context.Connection.Host)
            : new(limits, null, null, null));
        if (isFollower)
        {
            fetch.Watch.OnFetch(_time.MonotonicMs);
        }

        var polling = PollAsync(context, fetch, limits, TimeSpan.FromMilliseconds(fetch.IsEmpty ? 0 : request.MaxWaitMs));

        // A confirmation is bound to the broker epoch, which earlier versions lack.
        bool offers = isFollower && version >= FirstVersionWithReplicaState && FetchAheadOffer.IsIn(request.UnknownTaggedFields);
        return offers ? WithOfferAsync(polling) : polling;
    }

    private void Confirm(RequestContext context, FetchRequest request, FlushConfirmation confirmation)
    {
        context.Quotas?.Exempt();
        _followers.OnFlushDelay(request.ReplicaState.ReplicaId, FlushDelay.In(request.UnknownTaggedFields));
        _confirmations.Apply(request.ReplicaState.ReplicaId, request.ReplicaState.ReplicaEpoch, confirmation);
    }

    private static async ValueTask<FetchResponse?> WithOfferAsync(ValueTask<FetchResponse?> polling)
    {
        FetchResponse? response = await polling.ConfigureAwait(false);
        response!.UnknownTaggedFields = FetchAheadOffer.ToFields();
        return response;
    }

    /// <summary>Reads the partitions that are due, and again whenever enough bytes have arrived, until the time limit.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<FetchResponse?> PollAsync(RequestContext context, FetchContext fetch, FetchLimits limits, TimeSpan limit)
    {
        long began = _time.GetTimestamp();
        bool isExpired = limit <= TimeSpan.Zero;
        var lists = new FetchLists();
        try
        {
            while (true)
            {
                var round = fetch.Watch.BeginRead(lists.Due);
                var read = lists.Read;
                if (!_reader.TryRead(lists.Due, limits, read, out var outcome))
                {
                    outcome = await OffloadReadAsync(context, lists, limits).ConfigureAwait(false);
                }

                var results = fetch.EndRead(round, lists);
                if (outcome.RemoteWaitMs > 0)
                {
                    // Without min bytes, a client would fetch in a tight loop during the download.
                    limits = limits with { MinBytes = Math.Max(limits.MinBytes, 1) };
                    limit = TimeSpan.FromMilliseconds(Math.Min(limit.TotalMilliseconds, outcome.RemoteWaitMs));
                }

                if (isExpired || outcome.HasError || outcome.Bytes >= limits.MinBytes)
                {
                    return FetchDownConverter.Converts(context.ApiVersion)
                        ? await OffloadConclusionAsync(context, fetch, results).ConfigureAwait(false)
                        : Conclude(context, fetch, results);
                }

                FetchReader.ReleaseRecords(read);
                context.ReleaseBody();
                var left = limit - _time.GetElapsedTime(began);
                using var wait = new FetchWait(MissingBytes(limits, outcome, read), left > TimeSpan.Zero ? left : TimeSpan.Zero, _time);
                lists.EndRead();
                using var watch = LongPolls.Watch(context, left, _time, wait, static wait => wait.Expire());
                if (limits.ReplicaId >= 0)
                {
                    _followers.Add(limits.ReplicaId, wait);
                }

                fetch.Watch.Await(wait, round);
                await wait.Ended.ConfigureAwait(false);
                fetch.Watch.Forget(wait);
                if (limits.ReplicaId >= 0)
                {
                    _followers.Remove(limits.ReplicaId, wait);
                }

                isExpired = wait.IsExpired || left <= TimeSpan.Zero;
            }
        }
        finally
        {
            fetch.End();
        }
    }

    /// <summary>How many bytes have to arrive before another read is worthwhile. One small marker can release all that an open transaction holds back.</summary>
    private static long MissingBytes(FetchLimits limits, FetchOutcome outcome, List<(FetchedPartition Partition, FetchPartitionResult Result)> read) =>
        limits.Isolation == IsolationLevel.ReadCommitted && read.Exists(static entry => entry.Result.LastStableOffset < entry.Result.HighWatermark)
            ? 1
            : limits.MinBytes - outcome.Bytes;

    /// <summary>Reads records that are not in memory, on a thread that may wait for the disk.</summary>
    private Task<FetchOutcome> OffloadReadAsync(RequestContext context, FetchLists lists, FetchLimits limits) =>
        context.RunUnordered(() => _reader.Read(lists.Due, limits, lists.Read));

    /// <summary>Down-conversion for old clients is slow, so it runs off the thread that serves the connections.</summary>
    private Task<FetchResponse> OffloadConclusionAsync(RequestContext context, FetchContext fetch, List<(FetchedPartition, FetchPartitionResult)> results) =>
        context.RunUnordered(() => Conclude(context, fetch, results));

    private FetchResponse Conclude(RequestContext context, FetchContext fetch, List<(FetchedPartition Partition, FetchPartitionResult Result)> results)
    {
        var response = new FetchResponse { SessionId = fetch.Conclude(results) };
        FetchResponse.FetchableTopicResponse? topic = null;
        foreach (var (partition, result) in results)
        {
            if (result.IsThrottled)
            {
                _throttle.Record(result.Records.Length);
            }

            if (topic is null || topic.TopicId != partition.Key.TopicId || topic.Topic != (partition.Key.Topic ?? ""))
            {
                topic = new() { Topic = partition.Key.Topic ?? "", TopicId = partition.Key.TopicId };
                response.Responses.Add(topic);
            }

            var data = ToMessage(partition, _downConverter.Convert(result, partition, context.ApiVersion, context.Memory));
            var fields = HolesField.Of(result.Holes, context.ApiVersion) ?? DeletedBelowField.Of(result.DeletedBelow, context.ApiVersion);
            data.UnknownTaggedFields = ArrivalField.Append(fields, result.Arrival);
            topic.Partitions.Add(data);
        }

        _hints.AddTo(response, context);
        return response;
    }

    private static FetchResponse.PartitionData ToMessage(FetchedPartition partition, FetchPartitionResult result)
    {
        var data = new FetchResponse.PartitionData
        {
            PartitionIndex = partition.Key.Partition,
            ErrorCode = result.Error,
            HighWatermark = result.HighWatermark,
            LastStableOffset = result.LastStableOffset,
            LogStartOffset = result.LogStartOffset,
            AbortedTransactions = result.AbortedTransactions,
            Records = result.Records,
        };
        if (result.PreferredReplica is { } preferred)
        {
            data.PreferredReadReplica = preferred;
        }

        if (result.DivergingEpoch is { } diverging)
        {
            data.DivergingEpoch = new() { Epoch = diverging.Epoch, EndOffset = diverging.EndOffset };
        }

        return data;
    }

    private static int ReplicaIdOf(FetchRequest request, short version) =>
        version >= FirstVersionWithReplicaState ? request.ReplicaState.ReplicaId : request.ReplicaId;

    private static FetchSessionRequest SessionOf(FetchRequest request, short version, bool isFollower, ClientConnection client)
    {
        bool byId = version >= FirstVersionWithTopicIds;
        int count = 0;
        foreach (var topic in request.Topics)
        {
            count += topic.Partitions.Count;
        }

        var partitions = new List<FetchedPartition>(count);
        var places = count > 1 ? new Dictionary<FetchKey, int>(count) : null;
        foreach (var topic in request.Topics)
        {
            foreach (var asked in topic.Partitions)
            {
                var partition = new FetchedPartition(byId ? FetchKey.ById(topic.TopicId, asked.Partition) : FetchKey.ByName(topic.Topic, asked.Partition))
                {
                    CurrentLeaderEpoch = asked.CurrentLeaderEpoch,
                    FetchOffset = asked.FetchOffset,
                    LastFetchedEpoch = asked.LastFetchedEpoch,
                    MaxBytes = asked.PartitionMaxBytes,
                    LogStartOffset = asked.LogStartOffset,
                    Deletion = isFollower ? RecordDeletion.In(asked.UnknownTaggedFields) : null,
                    Stored = isFollower ? StoredEnd.In(asked.UnknownTaggedFields) : null,
                };
                if (places is null || places.TryAdd(partition.Key, partitions.Count))
                {
                    partitions.Add(partition);
                }
                else
                {
                    // If a partition is requested twice, the later one counts.
                    partitions[places[partition.Key]] = partition;
                }
            }
        }

        List<FetchKey>? forgotten = null;
        foreach (var topic in request.ForgottenTopicsData)
        {
            foreach (int index in topic.Partitions)
            {
                (forgotten ??= []).Add(byId ? FetchKey.ById(topic.TopicId, index) : FetchKey.ByName(topic.Topic, index));
            }
        }

        return new(request.SessionId, request.SessionEpoch, byId, isFollower, partitions, forgotten ?? (IReadOnlyList<FetchKey>)[])
        {
            Principal = client.PrincipalText,
            MemoryOwner = isFollower ? MemoryOwners.Followers : client.MemoryOwner,
        };
    }
}
