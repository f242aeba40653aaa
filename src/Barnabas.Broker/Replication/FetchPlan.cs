using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Replication;

/// <summary>
/// What a follower asks one leader for: builds the requests of a fetch session (KIP-227), which name only the partitions that have changed, and keeps those apart that
/// had an error. A pure machine, with one request at a time. Owned by the fetcher, which calls it under its lock.
/// </summary>
internal sealed class FetchPlan(FetchPlanOptions options)
{
    private const int NoSession = 0;
    private const int FirstEpoch = 0;

    /// <summary>The limit may change in the meantime.</summary>
    private const long LongestRestMs = 500;

    private readonly Dictionary<(Guid TopicId, int Index), FollowedPartition> _partitions = [];
    private readonly PriorityQueue<FollowedPartition, long> _paused = new();
    private readonly List<FollowedPartition> _changed = [];
    private readonly List<FollowedPartition> _forgotten = [];
    private int _inSession;
    private int _sessionId = NoSession;
    private int _sessionEpoch = FirstEpoch;
    private long _moves;

    public int Count => _partitions.Count;

    /// <summary>When the first partition that is paused may be asked for again, or null.</summary>
    public long? NextDueMs => _paused.TryPeek(out _, out long due) ? due : null;

    public FollowedPartition? Find(Guid topicId, int index) => _partitions.GetValueOrDefault((topicId, index));

    /// <summary>Finds the partition that an answer is for. Null if it was added after the request: the answer is then from an earlier leader epoch.</summary>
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
            LeaveSession(partition);
        }
    }

    /// <summary>Asks for other records of a partition from now on.</summary>
    public void Move(FollowedPartition partition, long offset, int lastEpoch, long logStart)
    {
        partition.Failures = 0;
        if (partition.Offset != offset || partition.LastEpoch != lastEpoch || partition.LogStart != logStart)
        {
            (partition.Offset, partition.LastEpoch, partition.LogStart, partition.LastMove) = (offset, lastEpoch, logStart, ++_moves);
            if (!partition.IsResting)
            {
                Change(partition);
            }
        }
    }

    /// <summary>Leaves a partition out for a while that had an error. The others go on.</summary>
    public void Pause(FollowedPartition partition, long nowMs)
    {
        LeaveSession(partition);
        long pause = Math.Min(options.BackoffMs, (long)options.FirstBackoffMs << Math.Min(partition.Failures++, 10));
        _paused.Enqueue(partition, nowMs + pause);
    }

    /// <summary>Leaves a partition out because it is throttled or withdrawn, until <see cref="Next"/> is told that more may be.</summary>
    public void Rest(FollowedPartition partition, long nowMs, long restMs)
    {
        if (_changed is [.., var last] && last == partition)
        {
            // Otherwise a request could name it twice, if the rest ends before the next one.
            _changed.RemoveAt(_changed.Count - 1);
        }

        LeaveSession(partition);
        partition.IsResting = true;
        _paused.Enqueue(partition, nowMs + Math.Min(restMs, LongestRestMs));
    }

    /// <summary>Returns the next request, or null if there is nothing to ask for.</summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="restMsOf">For how much longer a partition that rests has to.</param>
    public FetchRequest? Next(long nowMs, Func<FollowedPartition, long>? restMsOf = null)
    {
        while (_paused.TryPeek(out var waiting, out long due) && due <= nowMs)
        {
            _paused.Dequeue();
            if (waiting.IsResting && IsFollowed(waiting) && restMsOf?.Invoke(waiting) is > 0 and var restMs)
            {
                Rest(waiting, nowMs, restMs);
            }
            else if (IsFollowed(waiting))
            {
                waiting.IsResting = false;
                Change(waiting);
            }
        }

        bool isFull = _sessionId == NoSession;
        // The leader serves partitions in this order until the answer is full. In a session it takes care itself that none of them starves.
        var named = _changed.Where(partition => partition.IsChanged && IsFollowed(partition)).OrderBy(partition => isFull ? partition.LastMove : 0).ToArray();
        if (_inSession == 0 && named.Length == 0)
        {
            _changed.Clear();
            return null;
        }

        // A partition that was replaced is both forgotten and named.
        HashSet<(Guid, int)> kept = _forgotten.Count == 0 ? [] : [.. named.Select(static partition => (partition.TopicId, partition.Index))];
        var request = new FetchRequest
        {
            ReplicaState = new() { ReplicaId = options.BrokerId, ReplicaEpoch = options.BrokerEpoch() },
            MaxWaitMs = options.MaxWaitMs,
            MinBytes = options.MinBytes,
            MaxBytes = options.MaxBytes,
            SessionId = _sessionId,
            SessionEpoch = _sessionEpoch,
            Topics = AskInOrder(named),
            ForgottenTopicsData = isFull ? [] :
            [
                .. _forgotten.Where(partition => !kept.Contains((partition.TopicId, partition.Index)))
                    .GroupBy(static partition => partition.TopicId)
                    .Select(static topic => new FetchRequest.ForgottenTopic { TopicId = topic.Key, Partitions = [.. topic.Select(static partition => partition.Index)] }),
            ],
        };
        foreach (var partition in named)
        {
            partition.IsChanged = false;
            _inSession += partition.IsInSession ? 0 : 1;
            partition.IsInSession = partition.WasAsked = true;
        }

        _changed.Clear();
        _forgotten.Clear();
        return request;
    }

    /// <summary>Takes the session of an answer. Returns false if the session is lost; the next request then opens another.</summary>
    public bool OnAnswer(FetchResponse response)
    {
        if (response.ErrorCode != ErrorCode.None)
        {
            OnFailure();
            return false;
        }

        _sessionId = response.SessionId;
        _sessionEpoch = _sessionId == NoSession ? FirstEpoch : NextEpoch(_sessionEpoch);
        if (_sessionId == NoSession)
        {
            // The leader has no room for sessions, so that each request names everything.
            ForgetSession();
        }

        return true;
    }

    /// <summary>Called when a request was not answered. Nobody knows whether the session has it.</summary>
    public void OnFailure()
    {
        (_sessionId, _sessionEpoch) = (NoSession, FirstEpoch);
        ForgetSession();
    }

    private static int NextEpoch(int epoch) => epoch == int.MaxValue ? 1 : epoch + 1;

    private bool IsFollowed(FollowedPartition partition) => _partitions.GetValueOrDefault((partition.TopicId, partition.Index)) == partition;

    private void ForgetSession()
    {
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

    /// <summary>Keeps the order: a topic appears again if partitions of others come between its own.</summary>
    private List<FetchRequest.FetchTopic> AskInOrder(FollowedPartition[] named)
    {
        var topics = new List<FetchRequest.FetchTopic>();
        foreach (var partition in named)
        {
            if (topics is not [.., var last] || last.TopicId != partition.TopicId)
            {
                topics.Add(last = new() { TopicId = partition.TopicId });
            }

            last.Partitions.Add(Ask(partition));
        }

        return topics;
    }

    private FetchRequest.FetchPartition Ask(FollowedPartition partition) => new()
    {
        Partition = partition.Index,
        CurrentLeaderEpoch = partition.LeaderEpoch,
        FetchOffset = partition.Offset,
        LastFetchedEpoch = partition.LastEpoch,
        LogStartOffset = partition.LogStart,
        PartitionMaxBytes = options.PartitionMaxBytes,
    };
}
