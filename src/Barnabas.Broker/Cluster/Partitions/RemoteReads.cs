using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Reads remote records without waiting. What is not cached is loaded in the background, and the partition wakes its readers
/// when the load ends. A load outlives its request, and its outcome is kept for a moment: records, so that a retry gets them
/// however small the cache is, or the failure, so that retries do not flood the store. Thread-safe, with one short lock.
/// </summary>
internal sealed class RemoteReads(RemoteTier tier, CurrentConfiguration configuration, NodeTasks tasks)
{
    private static readonly TimeSpan OutcomeLifetime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<LoadKey, Load> _loads = [];
    private readonly int _maxRunning = configuration.Value.Get(TieredStorageConfigs.RemoteLogReaderMaxPendingTasks);
    private readonly ReplicationThrottle _throttle = new(RateOf(configuration.Value), tasks.Time);
    private int _running;

    public RemoteLookups Lookups { get; } = new(tier, tasks);

    public TimeProvider Time => tasks.Time;

    /// <summary>How long a reader waits for the store before it responds without the records.</summary>
    public int MaxWaitMs => configuration.Value.Get(TieredStorageConfigs.RemoteFetchMaxWaitMs);

    /// <summary>How long a search by time may take if its request does not say.</summary>
    public TimeSpan SearchTimeout =>
        TimeSpan.FromMilliseconds(Math.Min(configuration.Value.Get(TieredStorageConfigs.RemoteListOffsetsRequestTimeoutMs), int.MaxValue));

    /// <summary>Reads at an offset that is below the local start.</summary>
    public PartitionRead Read(Partition partition, in ReadBounds bounds)
    {
        _throttle.Limit = configuration.Value.Get(TieredStorageConfigs.RemoteLogManagerFetchMaxBytesPerSecond);
        if (_throttle.DelayMs() > 0)
        {
            return PartitionRead.Delayed;
        }

        var key = new LoadKey(partition, partition.LeaderEpoch, bounds.From, bounds.WantsAborted, bounds.MemoryOwner);
        Load? load;
        lock (_gate)
        {
            if (_loads.TryGetValue(key, out load) && load.Batches is null)
            {
                return load.HasEnded ? PartitionRead.Unavailable : PartitionRead.Delayed;
            }

            _loads.Remove(key);
        }

        if ((Take(load, bounds) ?? Lookups.TryRead(partition, bounds)) is { } batches && Serve(partition, bounds, batches) is { } read)
        {
            return read;
        }

        Start(key, bounds);
        return PartitionRead.Delayed;
    }

    public void OnServed(int bytes) => _throttle.Record(bytes);

    private static SampledRate RateOf(BrokerConfiguration configuration) => new(
        configuration.Get(TieredStorageConfigs.RemoteLogManagerFetchQuotaWindowNum),
        configuration.Get(TieredStorageConfigs.RemoteLogManagerFetchQuotaWindowSizeSeconds) * TimeSpan.MillisecondsPerSecond);

    /// <summary>Returns the records of a load, unless another reader began it who could take or see more than this one.</summary>
    private static RemoteBatches? Take(Load? load, in ReadBounds bounds)
    {
        if (load?.Batches is not { Read: var read } batches)
        {
            return null;
        }

        if (read.NextOffset <= bounds.UpTo && (load.Bounds.MaxBytes <= bounds.MaxBytes || (read.Records?.Length ?? 0) <= bounds.MaxBytes))
        {
            return batches;
        }

        read.Records?.Dispose();
        return null;
    }

    /// <summary>Adds the transactions that were aborted in local segments. Returns null if the store has to be searched further.</summary>
    private static PartitionRead? Serve(Partition partition, in ReadBounds bounds, in RemoteBatches batches)
    {
        if (batches.Read.Records is not { } records)
        {
            return PartitionRead.Delayed with { SkippedTo = batches.Read.NextOffset };
        }

        bool isKept = false;
        try
        {
            var error = batches.Aborted is { IsComplete: false } aborted
                ? partition.Log.Tiering.CollectAbortedTransactions(bounds.From, batches.Read.NextOffset, aborted.SearchedEnd, aborted.Transactions)
                : ErrorCode.None;
            if (error != ErrorCode.None)
            {
                return error == ErrorCode.OffsetMovedToTieredStorage ? null : new PartitionRead { Error = error };
            }

            isKept = true;
            bool isCut = records.Length > bounds.MaxBytes && !bounds.AtLeastOneBatch;
            return new PartitionRead
            {
                Records = isCut ? records.Narrow(0, bounds.MaxBytes) : records,
                Aborted = batches.Aborted?.Transactions ?? [],
                FirstEntryIncomplete = isCut,
                IsInClosedSegment = true,
            };
        }
        finally
        {
            if (!isKept)
            {
                records.Dispose();
            }
        }
    }

    /// <summary>
    /// If too many loads are running, the reader's next attempt starts this one. A reader of many partitions is woken by
    /// each of its loads, and would take every place that becomes free. So half of them are for the first load of a request.
    /// </summary>
    private void Start(LoadKey key, ReadBounds bounds)
    {
        var load = new Load(bounds);
        int max = bounds.AwaitsOtherLoad ? _maxRunning / 2 : _maxRunning;
        lock (_gate)
        {
            if (_running >= max || !_loads.TryAdd(key, load))
            {
                return;
            }

            _running++;
        }

        tasks.Start("reading remote records", () => RunAsync(key, load));
    }

    private async Task RunAsync(LoadKey key, Load load)
    {
        try
        {
            RemoteBatches? batches = null;
            try
            {
                // The reader must not be woken within its own read.
                await tasks.Threads.Yield().ConfigureAwait(false);
                batches = await Lookups.ReadAsync(key.Partition, load.Bounds).ConfigureAwait(false);
            }
            finally
            {
                lock (_gate)
                {
                    _running--;
                    load.Batches = batches;
                    load.HasEnded = true;
                }
            }

            key.Partition.OnRemoteReadEnded();
            await tasks.DelayAsync(OutcomeLifetime).ConfigureAwait(false);
        }
        finally
        {
            Drop(key, load);
        }
    }

    private void Drop(LoadKey key, Load load)
    {
        lock (_gate)
        {
            if (_loads.GetValueOrDefault(key) != load)
            {
                // A reader has taken the records.
                return;
            }

            _loads.Remove(key);
        }

        load.Batches?.Read.Records?.Dispose();
    }

    /// <summary>In another leader epoch, an offset may have other records. A client without memory must not hold up the others.</summary>
    private readonly record struct LoadKey(Partition Partition, int LeaderEpoch, long From, bool WantsAborted, string? MemoryOwner);

    /// <summary>Whoever removes it from the table owns its records.</summary>
    private sealed class Load(ReadBounds bounds)
    {
        public ReadBounds Bounds => bounds;

        public bool HasEnded { get; set; }

        /// <summary>Null while it runs, and if it has failed.</summary>
        public RemoteBatches? Batches { get; set; }
    }
}
