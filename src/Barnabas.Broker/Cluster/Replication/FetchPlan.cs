using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;
using Barnabas.Threading;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Builds a follower's requests to one leader. They form a fetch session (KIP-227), so they list only the partitions that have changed. Partitions with errors
/// are paused. A pure state machine, with one request at a time. Owned by the fetcher, which calls it under its lock.
/// </summary>
internal sealed class FetchPlan(FetchPlanOptions options)
{
    /// <summary>The backoff grows no further, however large <c>replica.fetch.backoff.ms</c> is.</summary>
    private const int MaxCountedFailures = 11;

    private const int NoSession = 0;
    private const int FirstEpoch = 0;

    /// <summary>The limit may change in the meantime.</summary>
    private const long MaxDelayMs = 500;

    private const long MinFlushCheckMs = 5;

    /// <summary>Shorter waits for a flush are not worth a request of their own. Also the least time between two such requests.</summary>
    private const long FlushReportMs = 100;

    /// <summary>The session epoch of a request that neither uses a session nor opens one.</summary>
    private const int SessionlessEpoch = -1;

    private readonly Dictionary<(Guid TopicId, int Index), FollowedPartition> _partitions = [];
    private readonly PriorityQueue<FollowedPartition, long> _delayed = new();
    private readonly HashSet<FollowedPartition> _suspended = [];
    private readonly List<FollowedPartition> _changed = [];
    private readonly List<FollowedPartition> _forgotten = [];
    private int _inSession;
    private int _sessionId = NoSession;
    private int _sessionEpoch = FirstEpoch;
    private long _moves;

    /// <summary>When the last of the partitions that wait for a flush is checked again.</summary>
    private long _lastFlushCheckMs = long.MinValue;

    private long _lastRequestMs = long.MinValue / 2;

    /// <summary>The partition that has waited longest for a flush, among those that the last <see cref="Next"/> has checked.</summary>
    public (FollowedPartition Partition, long Ms)? LongestFlushWait { get; private set; }

    public int Count => _partitions.Count;

    /// <summary>Whether the leader has made its <see cref="FetchAheadOffer"/> for the current session.</summary>
    public bool MayFetchAhead { get; private set; }

    /// <summary>Whether any partition is not suspended.</summary>
    public bool IsActive => _partitions.Count > _suspended.Count;

    /// <summary>When the first paused partition may be fetched again, or null.</summary>
    public long? NextDueMs => _delayed.TryPeek(out _, out long due) ? due : null;

    public FollowedPartition? Find(Guid topicId, int index) => _partitions.GetValueOrDefault((topicId, index));

    /// <summary>
    /// Finds the partition that a response is for. Null if it was added after the request, because the response is then from an earlier leader epoch.
    /// </summary>
    public FollowedPartition? FindAsked(Guid topicId, int index) => Find(topicId, index) is { WasAsked: true } asked ? asked : null;

    /// <summary>Adds a partition, or replaces it if its leader epoch has changed.</summary>
    public void Add(FollowedPartition partition)
    {
        Remove(partition.TopicId, partition.Index);
        _partitions.Add((partition.TopicId, partition.Index), partition);
        Change(partition);
    }

    public void Remove(Guid topicId, int index)
    {
        if (_partitions.Remove((topicId, index), out var partition))
        {
            _suspended.Remove(partition);
            LeaveSession(partition);
        }
    }

    /// <summary>Changes a partition's fetch position.</summary>
    public void Move(FollowedPartition partition, long offset, int lastEpoch, long logStart)
    {
        partition.Failures = 0;
        if (partition.Offset != offset || partition.LastEpoch != lastEpoch || partition.LogStart != logStart)
        {
            (partition.Offset, partition.LastEpoch, partition.LogStart, partition.LastMove) = (offset, lastEpoch, logStart, ++_moves);
            if (!partition.IsSuspended)
            {
                Change(partition);
            }
        }
    }

    /// <summary>Pauses a partition after an error. The others continue.</summary>
    public void BackOff(FollowedPartition partition, long nowMs)
    {
        LeaveSession(partition);
        long backoff = ExponentialBackoff.After(Math.Min(++partition.Failures, MaxCountedFailures), options.FirstBackoffMs, options.BackoffMs);
        _delayed.Enqueue(partition, nowMs + backoff);
    }

    /// <summary>Suspends a throttled or withdrawn partition until <see cref="Next"/> finds that it may be fetched again.</summary>
    public void Suspend(FollowedPartition partition, long nowMs, long delayMs)
    {
        LeaveSession(partition);
        partition.IsSuspended = true;
        _suspended.Add(partition);
        _delayed.Enqueue(partition, nowMs + Math.Min(delayMs, MaxDelayMs));
    }

    /// <summary>
    /// Returns the next request, or null if there is nothing to fetch. <paramref name="delayMsOf"/> returns how much longer a suspended partition has to wait.
    /// It leaves out the partitions for which <paramref name="isFlushing"/> is true: see <see cref="FollowerFlush.HoldsBack"/>.
    /// </summary>
    public FetchRequest? Next(long nowMs, Func<FollowedPartition, long>? delayMsOf = null, Func<FollowedPartition, bool>? isFlushing = null)
    {
        while (_delayed.TryPeek(out var waiting, out long due) && due <= nowMs)
        {
            _delayed.Dequeue();
            if (waiting.IsSuspended && IsFollowed(waiting) && delayMsOf?.Invoke(waiting) is > 0 and var delayMs)
            {
                Suspend(waiting, nowMs, delayMs);
            }
            else if (IsFollowed(waiting))
            {
                waiting.IsSuspended = false;
                _suspended.Remove(waiting);
                Change(waiting);
            }
        }

        LongestFlushWait = null;
        foreach (var partition in _changed)
        {
            if (!partition.IsChanged || !IsFollowed(partition))
            {
                continue;
            }

            if (nowMs - partition.FlushingSinceMs is { } waitedMs && waitedMs > (LongestFlushWait?.Ms ?? 0))
            {
                LongestFlushWait = (partition, waitedMs);
            }

            partition.Run = MayFetchAhead ? partition.Run : null;
            if (isFlushing?.Invoke(partition) == true)
            {
                WaitForFlush(partition, nowMs);
            }
        }

        bool isFull = _sessionEpoch == FirstEpoch;
        var named = TakeChanged();
        if (_inSession == 0 && named.Count == 0)
        {
            return null;
        }

        // The leader serves partitions in this order until the response is full. In a session the leader itself makes sure that none of them starves.
        if (isFull)
        {
            named = [.. named.OrderBy(static partition => partition.LastMove)];
        }

        var request = new FetchRequest
        {
            ReplicaState = new() { ReplicaId = options.BrokerId, ReplicaEpoch = options.BrokerEpoch() },
            MaxWaitMs = _lastFlushCheckMs > nowMs && NextDueMs is { } next ? (int)Math.Min(options.MaxWaitMs, next - nowMs) : options.MaxWaitMs,
            MinBytes = options.MinBytes,
            MaxBytes = options.MaxBytes,
            SessionId = _sessionId,
            SessionEpoch = _sessionEpoch,
            UnknownTaggedFields = isFull ? FetchAheadOffer.ToFields() : null,
        };
        AskInOrder(named, request.Topics);
        if (!isFull && _forgotten.Count > 0)
        {
            request.ForgottenTopicsData = ForgottenBesides(named);
        }

        foreach (var partition in named)
        {
            partition.FlushingSinceMs = null;
            _inSession += partition.IsInSession ? 0 : 1;
            partition.IsInSession = partition.WasAsked = true;
        }

        _forgotten.Clear();
        _lastRequestMs = nowMs;
        return request;
    }

    /// <summary>
    /// Call it when <see cref="Next"/> has nothing to fetch. If that is because of slow flushes, returns a request without
    /// partitions, which can tell the leader so. Its response does not concern the plan.
    /// </summary>
    public FetchRequest? NextReport(long nowMs)
    {
        if (LongestFlushWait is not { Ms: >= FlushReportMs } || nowMs - _lastRequestMs < FlushReportMs)
        {
            return null;
        }

        return WithoutPartitions(nowMs);
    }

    /// <summary>Makes the next request name partitions whose flushes have ended, in case their confirmation is lost.</summary>
    public void OnFlushed(IReadOnlyList<FollowedPartition> partitions)
    {
        foreach (var partition in partitions)
        {
            if (partition.IsInSession)
            {
                Change(partition);
            }
        }
    }

    /// <summary>
    /// Returns a request that confirms what some partitions have stored since they were last fetched ahead, and reports a
    /// delay. Returns null if there is nothing to tell. The request may be sent during a fetch, and gets no response.
    /// </summary>
    public FetchRequest? NextConfirmation(IReadOnlyList<FollowedPartition> partitions, FlushDelay? delay, long nowMs)
    {
        if (!MayFetchAhead)
        {
            return null;
        }

        var confirmation = new FlushConfirmation();
        foreach (var partition in partitions)
        {
            if (IsFollowed(partition) && partition.Run is { Told: { } told } run && run.ReadStored() is { } stored && stored.Offset > told.Offset)
            {
                run.Told = stored;
                confirmation.Partitions.Add(new FlushConfirmation.ConfirmedPartition
                {
                    TopicId = partition.TopicId,
                    Index = partition.Index,
                    LeaderEpoch = partition.LeaderEpoch,
                    Run = stored.Run,
                    StoredEnd = stored.Offset,
                });
            }
        }

        if (confirmation.Partitions.Count == 0 && (delay is not { WaitMs: >= (int)FlushReportMs } || nowMs - _lastRequestMs < FlushReportMs))
        {
            return null;
        }

        FetchRequest request = WithoutPartitions(nowMs);
        request.UnknownTaggedFields = [ExtensionField.Of(ExtensionTags.FlushConfirmation, confirmation)];
        delay?.AddTo(request);
        return request;
    }

    /// <summary>Updates the session from a response. Returns false if the session is lost; the next request then opens another.</summary>
    public bool OnAnswer(FetchResponse response)
    {
        if (response.ErrorCode != ErrorCode.None)
        {
            OnFailure();
            _sessionId = response.ErrorCode == ErrorCode.FetchSessionIdNotFound ? NoSession : _sessionId;
            return false;
        }

        MayFetchAhead |= _sessionEpoch == FirstEpoch && FetchAheadOffer.IsIn(response.UnknownTaggedFields);
        _sessionId = response.SessionId;
        _sessionEpoch = _sessionId == NoSession ? FirstEpoch : NextEpoch(_sessionEpoch);
        if (_sessionId == NoSession)
        {
            // The leader has no room for sessions, so each request lists all partitions.
            ForgetSession();
        }

        return true;
    }

    /// <summary>
    /// Called when a request got no response. It is unknown whether the leader applied it to the session, so the next request closes that and opens another.
    /// </summary>
    public void OnFailure()
    {
        _sessionEpoch = FirstEpoch;
        ForgetSession();

        // A leader that has restarted may have a lower high watermark.
        foreach (var partition in _partitions.Values)
        {
            partition.BehindAt = null;
        }
    }

    private static int NextEpoch(int epoch) => epoch == int.MaxValue ? 1 : epoch + 1;

    private bool IsFollowed(FollowedPartition partition) => _partitions.GetValueOrDefault((partition.TopicId, partition.Index)) == partition;

    /// <summary>The checks get rarer, so that they add a quarter to a flush, and a disk that hangs costs little.</summary>
    private void WaitForFlush(FollowedPartition partition, long nowMs)
    {
        LeaveSession(partition);
        long since = partition.FlushingSinceMs ??= nowMs;
        long due = nowMs + Math.Clamp((nowMs - since) / 4, MinFlushCheckMs, MaxDelayMs);
        _delayed.Enqueue(partition, due);
        _lastFlushCheckMs = Math.Max(_lastFlushCheckMs, due);
    }

    private FetchRequest WithoutPartitions(long nowMs)
    {
        _lastRequestMs = nowMs;
        return new FetchRequest
        {
            ReplicaState = new() { ReplicaId = options.BrokerId, ReplicaEpoch = options.BrokerEpoch() },
            MaxWaitMs = 0,
            SessionId = NoSession,
            SessionEpoch = SessionlessEpoch,
        };
    }

    private void ForgetSession()
    {
        MayFetchAhead = false;
        _forgotten.Clear();
        _inSession = 0;
        foreach (var partition in _partitions.Values.Where(static partition => partition.IsInSession))
        {
            partition.IsInSession = false;
            Change(partition);
        }
    }

    private void Change(FollowedPartition partition)
    {
        if (!partition.IsChanged)
        {
            partition.IsChanged = true;
            _changed.Add(partition);
        }
    }

    private void LeaveSession(FollowedPartition partition)
    {
        partition.IsChanged = false;
        if (partition.IsInSession)
        {
            partition.IsInSession = false;
            _inSession--;
            _forgotten.Add(partition);
        }
    }

    private List<FollowedPartition> TakeChanged()
    {
        var changed = new List<FollowedPartition>(_changed.Count);
        foreach (var partition in _changed)
        {
            if (partition.IsChanged && IsFollowed(partition))
            {
                partition.IsChanged = false;
                changed.Add(partition);
            }
        }

        _changed.Clear();
        return changed;
    }

    /// <summary>A partition that was replaced is both forgotten and named, and has to stay.</summary>
    private List<FetchRequest.ForgottenTopic> ForgottenBesides(List<FollowedPartition> named)
    {
        HashSet<(Guid, int)> kept = [.. named.Select(static partition => (partition.TopicId, partition.Index))];
        return
        [
            .. from partition in _forgotten
               where !kept.Contains((partition.TopicId, partition.Index))
               group partition.Index by partition.TopicId into topic
               select new FetchRequest.ForgottenTopic { TopicId = topic.Key, Partitions = [.. topic] },
        ];
    }

    /// <summary>Keeps the order: a topic appears again if partitions of others come between its own.</summary>
    private void AskInOrder(List<FollowedPartition> named, List<FetchRequest.FetchTopic> topics)
    {
        foreach (var partition in named)
        {
            if (topics is not [.., var last] || last.TopicId != partition.TopicId)
            {
                topics.Add(last = new() { TopicId = partition.TopicId });
            }

            last.Partitions.Add(Ask(partition));
        }
    }

    private FetchRequest.FetchPartition Ask(FollowedPartition partition) => new()
    {
        Partition = partition.Index,
        CurrentLeaderEpoch = partition.LeaderEpoch,
        FetchOffset = partition.Offset,
        LastFetchedEpoch = partition.LastEpoch,
        LogStartOffset = partition.LogStart,
        PartitionMaxBytes = options.PartitionMaxBytes,
        UnknownTaggedFields = partition.Run?.Told?.ToFields() ?? partition.Deletion?.ToFields(),
    };
}
