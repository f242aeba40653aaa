using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Sickness;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Control.Cluster;

/// <summary>
/// Moves leadership away from sick brokers, and back when they have recovered. These are ordinary elections within the ISR,
/// so a wrong verdict loses nothing that is committed. Owned by the controller's loop.
/// </summary>
internal sealed class SicknessControl(
    ControllerOptions options, SickBrokers brokers, PartitionRules rules, ElectionControl elections, PartitionIndex partitions)
{
    /// <summary>A decision with this many elections leaves the remaining brokers to the next one.</summary>
    private const int EnoughElections = 10_000;

    /// <summary>The elections that each sick broker has not applied yet, with the offsets of their records.</summary>
    private readonly Dictionary<int, Queue<(long Offset, Succession Succession)>> _successions = [];

    /// <summary>The offset of each broker's unfencing. A broker delays its heartbeats until it has applied that record.</summary>
    private readonly Dictionary<int, long> _unfencings = [];

    /// <summary>The brokers that have had their turn in a search that takes several decisions.</summary>
    private readonly HashSet<int> _visited = [];

    /// <summary>The input of the last search for elections, if that found none. A search visits these brokers' replicas.</summary>
    private (TopicsImage? Topics, int[] Sick, int[] Recovered) _searched = (null, [], []);

    /// <inheritdoc cref="SickBrokers.All"/>
    public IEnumerable<SickBroker> Sick => brokers.All;

    public void Restart()
    {
        brokers.Clear();
        _successions.Clear();
        _unfencings.Clear();
        _visited.Clear();
        _searched = (null, [], []);
    }

    /// <summary>The former controller may be frozen, and would then never say how often its heartbeats are due.</summary>
    public void Expect(BrokerRegistration? predecessor)
    {
        if (predecessor is not null)
        {
            brokers.OnHeartbeat(predecessor, new Vitals(options.HeartbeatIntervalMs), isExpected: true);
        }
    }

    /// <summary>Takes a broker's vitals, and adds the news to the response, which is sent once all elections are committed.</summary>
    public void OnHeartbeat(MetadataImage image, BrokerHeartbeatRequest request, BrokerHeartbeatResponse response, ControllerContext context)
    {
        BrokerRegistration broker = image.Cluster.Broker(request.BrokerId)!;
        if (broker.Fenced)
        {
            _unfencings[broker.Id] = context.NextOffset;
        }

        Vitals? vitals = options.BypassesSickBrokers() ? SicknessField.VitalsIn(request.UnknownTaggedFields) : null;
        brokers.OnHeartbeat(broker, vitals, request.CurrentMetadataOffset >= _unfencings.GetValueOrDefault(broker.Id, -1));
        var unapplied = _successions.GetValueOrDefault(broker.Id) ?? [];
        while (unapplied.TryPeek(out var oldest) && oldest.Offset <= request.CurrentMetadataOffset)
        {
            unapplied.Dequeue();
        }

        bool isSuspected = brokers.IsSuspected(broker.Id);

        // Two intervals ahead, so that one late heartbeat does not miss the warning.
        bool isRebalanceNear = vitals is { } sent && elections.IsRebalanceDueAt(context.MonotonicMs + (2L * sent.IntervalMs));
        if (vitals is not null && (unapplied.Count > 0 || isSuspected || isRebalanceNear || Sick.Any()))
        {
            // The records of an election may have failed to be appended.
            var successions = unapplied.Select(static entry => entry.Succession)
                .Where(one => image.Topics.Partition(one.TopicId, one.Partition)?.LeaderEpoch >= one.LeaderEpoch)
                .Take(SicknessField.MaxSuccessions);
            var news = new SicknessNews([.. Sick], [.. successions]) { IsSuspected = isSuspected, IsRebalanceNear = isRebalanceNear };
            response.UnknownTaggedFields = SicknessField.With(response.UnknownTaggedFields, news);
        }
    }

    /// <summary>Call it at least once a second. The reply says whether there may be more elections; if so, call again.</summary>
    public ControllerResult<bool> Review(MetadataImage image, ControllerContext context)
    {
        if (!options.BypassesSickBrokers())
        {
            Restart();
            return ControllerResults.Reply(false);
        }

        brokers.Review(image.Cluster, options.IsCombined ? options.NodeId : null, context.MonotonicMs);
        int[] sick = [.. from broker in Sick where !broker.IsRecovering select broker.Id];
        int[] recovered = options.AutoLeaderRebalance
            ? [.. brokers.RecoveredAfter(context.MonotonicMs - options.LeaderImbalanceCheckIntervalMs)]
            : [];
        bool isSearched = ReferenceEquals(_searched.Topics, image.Topics)
            && _searched.Sick.SequenceEqual(sick) && _searched.Recovered.SequenceEqual(recovered);
        bool hasWork = sick.Length + recovered.Length > 0;
        bool isWhole = _visited.Count == 0;
        List<VersionedRecord> records = hasWork && !isSearched ? Elect(image, sick, recovered, context.NextOffset) : [];
        _searched = (hasWork && isWhole && records.Count == 0 ? image.Topics : null, sick, recovered);
        if (records.Count < EnoughElections)
        {
            _visited.Clear();
        }

        return ControllerResults.InBatches(records, _visited.Count > 0);
    }

    private List<VersionedRecord> Elect(MetadataImage image, int[] sick, int[] recovered, long nextOffset)
    {
        List<VersionedRecord> records = [];
        SortedDictionary<int, int> moved = [];
        foreach (int brokerId in sick.Concat(recovered).TakeWhile(_ => records.Count < EnoughElections).Where(_visited.Add))
        {
            bool isSick = sick.Contains(brokerId);
            foreach (var (topic, index) in isSick && !partitions.LeadsAny(image, brokerId) ? [] : partitions.On(image, brokerId))
            {
                // A partition with a sick leader is decided in that leader's turn.
                PartitionRegistration partition = topic.Partitions[index];
                if (brokerId != (sick.Contains(partition.Leader) ? partition.Leader : partition.Replicas[0]))
                {
                    continue;
                }

                if (partition.Leader == brokerId && isSick && Depose(image, topic, index) is { } change && change.Build() is { } record)
                {
                    var succession = new Succession(topic.Id, index, change.Result.Leader, change.Result.LeaderEpoch);
                    _successions.TryAdd(partition.Leader, []);
                    _successions[partition.Leader].Enqueue((nextOffset + records.Count, succession));
                    moved[partition.Leader] = moved.GetValueOrDefault(partition.Leader) + 1;
                    records.Add(record);
                }
                else if (recovered.Contains(partition.Replicas[0]) && Reinstate(image, topic, index)?.Build() is { } returned)
                {
                    records.Add(returned);
                }
            }
        }

        foreach (SickBroker broker in Sick.Where(broker => moved.ContainsKey(broker.Id)))
        {
            options.Warn($"Broker {broker.Id} is sick: {broker.Evidence}. Other brokers now lead {moved[broker.Id]} of its partitions");
        }

        return records;
    }

    /// <summary>The leader also leaves the ISR, or its successor would wait for it. Returns null if the ISR cannot spare it.</summary>
    private PartitionChange? Depose(MetadataImage image, TopicImage topic, int index)
    {
        PartitionRegistration partition = topic.Partitions[index];
        PartitionChange change = rules.Change(image, topic, index);
        change.Isr = partition.Isr.Remove(partition.Leader);
        bool isSpare = SpareReplicas.Suffice(
            partition.Isr,
            partition.Leader,
            change.MinInSyncReplicas,
            member => change.IsAcceptableLeader(member) && !brokers.IsSick(member),
            member => image.Cluster.Broker(member)?.Rack);
        return isSpare ? change : null;
    }

    private PartitionChange? Reinstate(MetadataImage image, TopicImage topic, int index)
    {
        PartitionRegistration partition = topic.Partitions[index];
        if (partition.Leader == partition.Replicas[0] || partition.Leader < 0 || !partition.Isr.Contains(partition.Replicas[0]))
        {
            return null;
        }

        PartitionChange change = rules.Change(image, topic, index);
        change.Election = Election.Preferred;
        return change;
    }
}
