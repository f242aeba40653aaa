using System.Collections.Immutable;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Clusters;

/// <summary>
/// Decides when to request metadata, and for which topics. Pure logic without I/O or locks, owned by the code that drives it. The view of a partition never
/// goes back to an older leader epoch (KIP-320), so stale responses from a broker that lags behind are ignored.
/// </summary>
internal sealed class MetadataTracker(long maxAgeMs, Backoff backoff, bool allowAutoCreation)
{
    /// <summary>Limits the configured age to about 35 years, so that sums do not overflow.</summary>
    private const long MaxAgeMs = 1L << 40;

    private const short FirstWithReliableEpochs = 9;

    /// <summary>A longer name might not fit into a string of the protocol, and would fail the request for all topics. No topic can have it.</summary>
    private const int MaxRequestedName = short.MaxValue / 3;

    private readonly HashSet<string> _topics = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unasked = new(StringComparer.Ordinal);
    private string[] _expectedAmongAll = [];
    private bool _keepsBackoff;
    private bool _wantsAll;
    private bool _hasAskedForAll;
    private bool _awaitsDeclared;
    private bool _wanted = true;
    private long _lastAnswerMs = long.MinValue;
    private long _notBeforeMs = long.MinValue;
    private int _failures;

    public ClusterView View { get; private set; } = ClusterView.Empty;

    /// <summary>When the first failure since the last response happened; null while requests succeed.</summary>
    public long? FailingSinceMs { get; private set; }

    /// <inheritdoc cref="ClientOptions.IsDeclaredTopic"/>
    internal Func<string, bool>? IsDeclared { get; init; }

    /// <summary>Adds a topic to the metadata requests; returns true if the view does not know it yet.</summary>
    public bool Add(string topic)
    {
        bool isNew = View.FindTopic(topic) is null;
        if (_topics.Add(topic) && isNew)
        {
            _unasked.Add(topic);
        }

        _wanted |= isNew;
        return isNew;
    }

    /// <summary>Removes unused topics from the metadata requests (<c>metadata.max.idle.ms</c>). They leave the view with the next response.</summary>
    public void Forget(Predicate<string> isUnused)
    {
        _topics.RemoveWhere(isUnused);

        // A topic that is dropped before each request would be new again and again, and never meet a back-off.
        _keepsBackoff = !_unasked.IsSubsetOf(_topics);
    }

    /// <summary>Switches between requests for all topics of the cluster and for the added topics only.</summary>
    public void WantAll(bool all)
    {
        _wanted |= all && !_wantsAll;
        _wantsAll = all;
    }

    /// <summary>Requests a refresh, because of an error that hints at a new leader, or a lost connection.</summary>
    public void RequestUpdate() => _wanted = true;

    /// <summary>
    /// Returns when to send the next request, in milliseconds on the caller's clock; never before the back-off after the last failure or answer is over.
    /// The back-off after an answer does not hold up a topic that has never been requested.
    /// </summary>
    public long NextRequestMs(long nowMs)
    {
        if (_unasked.Count > 0 && !_keepsBackoff && FailingSinceMs is null)
        {
            return nowMs;
        }

        long due = _wanted || _lastAnswerMs == long.MinValue ? nowMs : _lastAnswerMs + Math.Min(maxAgeMs, MaxAgeMs);
        return Math.Max(due, _notBeforeMs);
    }

    /// <summary>Returns the next request. A refresh that is requested while it is in flight leads to another request.</summary>
    public MetadataRequest Request()
    {
        _wanted = false;
        _unasked.Clear();
        _hasAskedForAll = _wantsAll;
        _expectedAmongAll = _wantsAll ? [.. _topics] : [];

        // One flag covers all topics of a request, so requests for missing declared topics take turns with those that create.
        string[] awaited = IsDeclared is null ? [] : [.. _topics.Where(topic => IsDeclared(topic) && IsMissing(topic))];
        _awaitsDeclared = awaited.Length > 0 && !(_awaitsDeclared && _topics.Except(awaited).Any(IsMissing));
        IEnumerable<string> names = _awaitsDeclared || awaited.Length == 0 ? _topics : _topics.Except(awaited);

        // A declared topic may have been deleted since the last response.
        bool hasOthers = IsDeclared is null || !_topics.All(IsDeclared);
        return new()
        {
            Topics = _wantsAll ? null : [.. names.Where(static name => name.Length <= MaxRequestedName).Select(static name => new MetadataRequest.MetadataRequestTopic { Name = name })],
            AllowAutoTopicCreation = allowAutoCreation && hasOthers && !_awaitsDeclared,
        };

        bool IsMissing(string topic) => View.FindTopic(topic) is not { Error: ErrorCode.None };
    }

    public void OnFailure(long nowMs)
    {
        FailingSinceMs ??= nowMs;
        _wanted = true;
        _notBeforeMs = nowMs + backoff.After(++_failures);
    }

    /// <summary>
    /// Applies a response of the given version. Leader epochs are ignored below version 9, as in Kafka's clients, because such old brokers could report stale
    /// ones.
    /// </summary>
    /// <returns>As <see cref="OnResponse(MetadataResponse, long)"/>.</returns>
    internal bool OnResponse(MetadataResponse response, short version, long nowMs)
    {
        if (version < FirstWithReliableEpochs)
        {
            foreach (var topic in response.Topics)
            {
                foreach (var partition in topic.Partitions)
                {
                    partition.LeaderEpoch = -1;
                }
            }
        }

        return OnResponse(response, nowMs);
    }

    /// <summary>Applies a response to the view.</summary>
    /// <returns>Whether another request is needed soon, because a wanted topic is unknown or has no leader yet.</returns>
    public bool OnResponse(MetadataResponse response, long nowMs)
    {
        var brokers = ImmutableDictionary.CreateBuilder<int, BrokerNode>();
        foreach (var broker in response.Brokers)
        {
            brokers[broker.NodeId] = new(broker.NodeId, broker.Host, broker.Port, broker.Rack);
        }

        var topics = ImmutableDictionary.CreateBuilder<string, TopicView>(StringComparer.Ordinal);
        foreach (var topic in response.Topics)
        {
            if (topic.Name is { } name)
            {
                topics[name] = ViewOf(name, topic);
            }
        }

        foreach (string name in _topics.Where(static name => name.Length > MaxRequestedName))
        {
            topics[name] = new(name, Guid.Empty, false, [], ErrorCode.InvalidTopicException);
        }

        View = new(response.ClusterId, response.ControllerId, brokers.ToImmutable(), topics.ToImmutable(), topics.Count == 0 ? ImmutableDictionary<Guid, string>.Empty : NamesOf(topics.Values))
        {
            Version = View.Version + 1,
            HasAllTopics = _hasAskedForAll,
            AbsentTopics = [.. _expectedAmongAll.Where(name => !topics.ContainsKey(name))],
        };
        FailingSinceMs = null;
        _lastAnswerMs = nowMs;
        bool isIncomplete = _topics.Any(name => !topics.TryGetValue(name, out TopicView? view) || view.Error.IsRetriable || view.Partitions.Any(static p => p.Error.IsRetriable));
        _wanted |= isIncomplete;
        _failures = isIncomplete ? _failures + 1 : 0;
        _notBeforeMs = nowMs + backoff.After(Math.Max(_failures, 1));
        return isIncomplete;
    }

    /// <summary>Applies newer leaders that brokers reported in other responses, and the addresses of these leaders (KIP-951).</summary>
    /// <returns>Whether the view changed.</returns>
    public bool Learn(IEnumerable<LeaderHint> hints, IReadOnlyDictionary<int, BrokerNode> nodes)
    {
        ImmutableDictionary<int, BrokerNode> brokers = View.Brokers;
        ImmutableDictionary<string, TopicView> topics = View.Topics;
        foreach (var ofTopic in hints.GroupBy(static hint => hint.Partition.Topic))
        {
            // The partitions are copied once, because one response may have hints for thousands.
            TopicView? topic = topics.GetValueOrDefault(ofTopic.Key);
            PartitionView[]? partitions = null;
            foreach (LeaderHint hint in ofTopic.Where(hint => topic?.Find(hint.Partition.Partition) is not null))
            {
                int index = hint.Partition.Partition;
                PartitionView known = partitions?[index] ?? topic!.Partitions[index];
                BrokerNode? leader = nodes.GetValueOrDefault(hint.LeaderId) ?? brokers.GetValueOrDefault(hint.LeaderId);
                if (leader is not null && hint.LeaderEpoch > known.LeaderEpoch)
                {
                    partitions ??= [.. topic!.Partitions];
                    partitions[index] = known with { LeaderId = hint.LeaderId, LeaderEpoch = hint.LeaderEpoch, Error = ErrorCode.None };
                    brokers = brokers.SetItem(leader.Id, leader);
                }
            }

            topics = partitions is null ? topics : topics.SetItem(topic!.Name, topic with { Partitions = [.. partitions] });
        }

        if (ReferenceEquals(topics, View.Topics))
        {
            return false;
        }

        View = View with { Brokers = brokers, Topics = topics, Version = View.Version + 1 };
        return true;
    }

    /// <summary>Forgets the brokers, so that the client starts again from the bootstrap addresses. Topics stay known until a response replaces them.</summary>
    public void Rebootstrap(long nowMs)
    {
        View = View with { Brokers = ImmutableDictionary<int, BrokerNode>.Empty, ControllerId = -1, Version = View.Version + 1 };
        FailingSinceMs = nowMs;
        _wanted = true;
    }

    private static ImmutableDictionary<Guid, string> NamesOf(IEnumerable<TopicView> topics) =>
        topics.Where(static topic => topic.Id != Guid.Empty).ToImmutableDictionary(static topic => topic.Id, static topic => topic.Name);

    private TopicView ViewOf(string name, MetadataResponse.MetadataResponseTopic topic)
    {
        TopicView? known = View.FindTopic(name);
        // Leader epochs restart if a topic is deleted and recreated.
        bool isSame = known is not null && known.Id == topic.TopicId;
        if (topic.ErrorCode != ErrorCode.None)
        {
            return isSame && topic.ErrorCode.IsRetriable && !known!.Partitions.IsEmpty && topic.ErrorCode != ErrorCode.UnknownTopicOrPartition
                ? known with { Error = topic.ErrorCode }
                : new(name, topic.TopicId, topic.IsInternal, [], topic.ErrorCode);
        }

        return new(name, topic.TopicId, topic.IsInternal, [.. topic.Partitions.OrderBy(static p => p.PartitionIndex).Select(p => ViewOf(isSame ? known!.Find(p.PartitionIndex) : null, p))]);
    }

    private static PartitionView ViewOf(PartitionView? known, MetadataResponse.MetadataResponsePartition partition) =>
        known is not null && partition.LeaderEpoch >= 0 && partition.LeaderEpoch < known.LeaderEpoch
            ? known
            : new(
                partition.PartitionIndex,
                partition.ErrorCode == ErrorCode.None || partition.ErrorCode == ErrorCode.ReplicaNotAvailable ? partition.LeaderId : -1,
                partition.LeaderEpoch,
                [.. partition.ReplicaNodes],
                [.. partition.IsrNodes],
                [.. partition.OfflineReplicas],
                partition.ErrorCode == ErrorCode.ReplicaNotAvailable ? ErrorCode.None : partition.ErrorCode);
}
