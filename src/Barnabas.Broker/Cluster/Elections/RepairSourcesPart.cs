using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Elections;

/// <summary>
/// Finds for each <see cref="ReplicaRepair"/> a broker that has the records intact. The searches take turns, with one
/// request at a time. Their loop begins with the first damage.
/// </summary>
internal sealed class RepairSourcesPart : BackgroundPart
{
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    /// <summary>A search may read a whole log, so it is rarely repeated while the replicas stay the same.</summary>
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(10);

    private readonly int _brokerId;
    private readonly MetadataPart _metadata;
    private readonly UnhealthyReplicas _unhealthy;
    private readonly PeerQuestions _peers;
    private Dictionary<Partition, Search> _searches = [];
    private bool _isRunning;

    public RepairSourcesPart(NodeContext node, MetadataPart metadata, UnhealthyReplicas unhealthy, PeerQuestions peers)
        : base(node.NewTasks(node.Logging.CreateLogger<RepairSourcesPart>()))
    {
        _brokerId = node.Id;
        _metadata = metadata;
        _unhealthy = unhealthy;
        _peers = peers;
        unhealthy.DamageFound += Begin;
    }

    private void Begin()
    {
        if (!Interlocked.Exchange(ref _isRunning, true))
        {
            Tasks.StartLoop("looking for intact copies of damaged records", RunAsync);
        }
    }

    private async Task RunAsync()
    {
        while (true)
        {
            await Tasks.DelayAsync(Backoff).ConfigureAwait(false);
            Search[] searches = [.. _unhealthy.Damaged().Select(SearchOf).OfType<Search>()];
            _searches = searches.ToDictionary(static search => search.Replica);
            var turns = new Queue<Search>(searches.OrderBy(static search => search.Replica.Id.ToString(), StringComparer.Ordinal));
            long began = Tasks.Time.GetTimestamp();

            // Reading for half of the time leaves the connection to others, and lets new searches in.
            while (turns.TryDequeue(out Search? search))
            {
                if (await StepAsync(search).ConfigureAwait(false) && Tasks.Time.GetElapsedTime(began) < Backoff)
                {
                    turns.Enqueue(search);
                }
            }
        }
    }

    private Search? SearchOf(Partition replica)
    {
        if (replica.Log.Damage.From is not { } from || replica.Repair.AwaitsSourceIn is not { Replicas.Length: > 1 } state)
        {
            return null;
        }

        int[] brokers = [.. CandidatesOf(replica, state)];
        if (_searches.GetValueOrDefault(replica) is { } known
            && (known.LeaderEpoch, known.From) == (state.LeaderEpoch, from)
            && known.Scans.Select(static scan => scan.BrokerId).SequenceEqual(brokers)
            && (known.EndedAt is not { } ended || Tasks.Time.GetElapsedTime(ended) < RepeatInterval))
        {
            return known;
        }

        SourceScan[] scans = Array.ConvertAll(brokers, broker => new SourceScan(_peers, broker, replica, state.LeaderEpoch, from));
        return new Search(replica, state.LeaderEpoch, from, scans);
    }

    /// <summary>A leader with a hole may have been elected over a shorter log that fills it, and that has yet to catch up.</summary>
    private IEnumerable<int> CandidatesOf(Partition replica, PartitionRegistration state)
    {
        bool leadsWithHole = state.Leader == _brokerId && replica.Log.Damage.HasHoleIn(0, long.MaxValue);
        return state.Isr.Union(leadsWithHole ? state.Replicas : [])
            .Where(broker => broker != _brokerId && _metadata.Image().Cluster.IsActive(broker));
    }

    /// <summary>Returns whether the search can go on at once.</summary>
    private async Task<bool> StepAsync(Search search)
    {
        SourceScan? next = Array.Find(search.Scans, static scan => scan.Fault is null);
        if (next is { IsIntact: false })
        {
            return await Tasks.UntilStopping(next.StepAsync()).ConfigureAwait(false);
        }

        Partition replica = search.Replica;
        if (search.EndedAt is null)
        {
            search.EndedAt = Tasks.Time.GetTimestamp();
            replica.Repair.OnSearched(search.LeaderEpoch, search.From, next?.BrokerId, next?.SharedEnd ?? 0);
            var faults = search.Scans.Select(static scan => $"broker {scan.BrokerId} {scan.Fault}").DefaultIfEmpty("no other is in sync");
            replica.Report(next is null
                ? new ReplicationEvent.NoRepairSource(replica.Id, search.From, string.Join(", ", faults))
                : new ReplicationEvent.RepairSource(replica.Id, search.From, next.BrokerId));
        }

        return false;
    }

    private sealed record Search(Partition Replica, int LeaderEpoch, long From, SourceScan[] Scans)
    {
        public long? EndedAt { get; set; }
    }
}
