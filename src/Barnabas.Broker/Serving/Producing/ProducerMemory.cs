using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Memory;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Producing;

/// <summary>
/// Keeps the producers that leaders and followers remember within the memory budget, by evicting idle ones in the
/// background. A log does not know their users, so they are counted by topic. Thread-safe.
/// </summary>
internal sealed partial class ProducerMemory(NodeContext node, PartitionTable partitions, StorageContext storage)
    : BackgroundPart(node.NewTasks(node.Logging.CreateLogger<ProducerMemory>()))
{
    private readonly ILogger _logger = node.Logging.CreateLogger<ProducerMemory>();
    private readonly ProducerCounts _counts = storage.Producers;
    private readonly OnceAMinute _warnings = new(node.Time);
    private volatile Crowding? _crowding;
    private int _requests;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private List<MemoryLease> _leases = [];
    private long _reportedEvictions;

    public override Task StartAsync(CancellationToken cancellation)
    {
        _counts.Grown += RequestEviction;
        return Task.CompletedTask;
    }

    public override ValueTask DisposeAsync()
    {
        _counts.Grown -= RequestEviction;
        return base.DisposeAsync();
    }

    public override void DeclareMetrics(Instruments instruments) => instruments.Total(
        "barnabas.memory.evicted.producers", "Idle producers that a partition forgot early for lack of memory.", () => _counts.Evicted);

    /// <summary>False for a new producer of a crowded topic while eviction lags far behind, or finds only open transactions.</summary>
    public bool HasRoom(Partition partition, long producerId) =>
        _crowding is not { } crowding
        || _counts.Total < crowding.Limit + (crowding.Limit / 4)
        || !crowding.Topics.Contains(partition.Id.Topic)
        || partition.Log.Producers.Knows(producerId);

    public Task RefreshAsync()
    {
        if (Recount(LogsByTopic()) is not null)
        {
            RequestEviction();
        }

        return Task.CompletedTask;
    }

    private void RequestEviction()
    {
        if (!Tasks.IsStopping && Interlocked.Increment(ref _requests) == 1)
        {
            Tasks.Start("evicting idle producers", EvictAsync);
        }
    }

    private async Task EvictAsync()
    {
        try
        {
            await storage.Threads.Run(Evict).ConfigureAwait(false);
        }
        finally
        {
            if (Interlocked.Exchange(ref _requests, 0) > 1)
            {
                RequestEviction();
            }
        }
    }

    private Crowding? Evict()
    {
        Dictionary<string, PartitionLog[]> topics = LogsByTopic();
        if (Recount(topics) is not { Limit: var limit })
        {
            return null;
        }

        // Choosing looks at every producer, so it makes room for many.
        ProducerEviction.ReduceTo(topics.Values, limit - (limit / 8), node.Time.GetUtcNow());
        return Recount(topics);
    }

    private Dictionary<string, PartitionLog[]> LogsByTopic() => partitions.Topics
        .SelectMany(static topic => topic.Hosted)
        .Where(static partition => partition.Log.Producers.Count > 0)
        .GroupBy(static partition => partition.Id.Topic, static partition => partition.Log)
        .ToDictionary(static topic => topic.Key, static topic => topic.ToArray());

    /// <summary>Returns null if the producers are within their limit.</summary>
    private Crowding? Recount(Dictionary<string, PartitionLog[]> topics)
    {
        lock (_gate)
        {
            var sizes = topics.ToDictionary(static topic => topic.Key, static topic => ProducerEviction.CountOf(topic.Value));
            _leases.ForEach(static lease => lease.Dispose());
            long limit = LimitBeside(node.Memory.UsedOf(BudgetPool.State));
            _leases = [.. sizes.Select(topic => Lease(topic.Key, topic.Value))];
            _counts.Total = sizes.Values.Sum();
            if (_counts.Evicted > _reportedEvictions && _warnings.TryPass())
            {
                _reportedEvictions = _counts.Evicted;
                LogEvicted(_logger, _reportedEvictions, limit);
            }

            long share = ProducerEviction.ShareOf(topics.Values, limit);
            HashSet<string> crowded = [.. sizes.Keys.Where(topic => sizes[topic] > share)];
            _crowding = crowded.Count == 0 ? null : new Crowding(limit, crowded);
            return _crowding;
        }
    }

    /// <summary>Three quarters of what other state leaves. That state cannot take everything, or it would cause duplicates.</summary>
    private long LimitBeside(long otherBytes) =>
        Math.Max((_counts.Ceiling - (otherBytes / ProducerCounts.BytesPerProducer)) / 4 * 3, _counts.Ceiling / 8);

    private MemoryLease Lease(string topic, long producers)
    {
        MemoryLease lease = node.Memory.Open(MemoryOwners.OfTopic(topic), MemoryUse.Producers);
        lease.ForceGrow(producers * ProducerCounts.BytesPerProducer);
        return lease;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Evicted {Count} idle producers since the start, because the memory budget has room for {Limit} in all partitions together. "
            + "A late retry of an evicted producer would be written twice. Reuse producers, lower producer.id.expiration.ms, or give the node "
            + "more memory; 'barnabas why memory' names the topics. This is logged at most once a minute.")]
    private static partial void LogEvicted(ILogger logger, long count, long limit);

    /// <summary>The limit of all producers, and the topics that have more than their share of it.</summary>
    private sealed record Crowding(long Limit, HashSet<string> Topics);
}
