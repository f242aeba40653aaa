using Barnabas.Broker.Background;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Reading;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Looks up a partition's records and timestamps in the object store. It refreshes a catalog that lacks a segment, and
/// reports every failure. Thread-safe.
/// </summary>
internal sealed class RemoteLookups(RemoteTier tier, NodeTasks tasks)
{
    /// <summary>A shorter wait that times out says more about the client than about the store.</summary>
    private static readonly TimeSpan SlowLookup = TimeSpan.FromSeconds(10);

    /// <summary>Returns null unless everything is cached.</summary>
    public RemoteBatches? TryRead(Partition partition, in ReadBounds bounds)
    {
        var history = partition.Log.Tiering.History;
        if (partition.Log.Tiering.Remote is not { } remote
            || !tier.Reader.TryRead(remote, history, ReadOf(bounds), out var read)
            || IsMissing(read, bounds))
        {
            return null;
        }

        if (!NeedsAborted(read, bounds))
        {
            return new RemoteBatches(read, null);
        }

        if (tier.Reader.TryAbortedTransactions(remote, history, bounds.From, read.NextOffset, out var aborted))
        {
            return new RemoteBatches(read, aborted);
        }

        read.Records!.Dispose();
        return null;
    }

    /// <summary>Returns null after a failure. Each call to the store has its own deadline.</summary>
    public async Task<RemoteBatches?> ReadAsync(Partition partition, ReadBounds bounds)
    {
        try
        {
            return await InCatalogAsync(partition, bounds.From, remote => ReadAsync(partition.Log, remote, bounds), tasks.Stopping)
                .ConfigureAwait(false);
        }
        catch (Exception failure) when (!tasks.IsStop(failure))
        {
            Report(partition, bounds.From, failure);
            return null;
        }
    }

    /// <summary>
    /// Finds the first record with at least this timestamp, or the first with the largest one, in both tiers. Fails with
    /// REPLICA_NOT_AVAILABLE or REQUEST_TIMED_OUT rather than leave a part of the log out.
    /// </summary>
    public async Task<TimestampOffset> FindAsync(
        Partition partition, long timestamp, DiskThreads disk, TimeSpan limit, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(limit > TimeSpan.Zero ? limit : TimeSpan.Zero, tasks.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation, tasks.Stopping);
        long searched = 0;
        while (true)
        {
            var log = partition.Log;
            long from = Math.Max(searched, log.LogStartOffset);
            long to = log.LocalLogStartOffset;
            Task<TimestampOffset> FindLocalAsync() => disk.Run(() => log.Tiering.FindLocalTimestamp(timestamp, to));

            // The largest local timestamp usually rules out every remote segment, so it comes first.
            bool wantsLargest = timestamp == ListOffsetsTimestamp.MaxTimestamp;
            var local = wantsLargest ? await FindLocalAsync().ConfigureAwait(false) : TimestampOffset.None;
            if (local.ErrorCode == ErrorCode.OffsetMovedToTieredStorage)
            {
                continue;
            }

            try
            {
                var search = new Search(wantsLargest ? local.Timestamp : timestamp, wantsLargest, from, to);
                var found = from >= to || local.ErrorCode != ErrorCode.None ? TimestampOffset.None : await InCatalogAsync(
                    partition, from, remote => FindAsync(log, remote, search, ended.Token), ended.Token).ConfigureAwait(false);
                if (found.Offset >= 0)
                {
                    return found with { LeaderEpoch = log.Epochs.EpochOf(found.Offset) };
                }
            }
            catch (OperationCanceledException) when (ended.IsCancellationRequested)
            {
                if (timeout.IsCancellationRequested && limit >= SlowLookup)
                {
                    Report(partition, from, Unavailable($"A search by time did not end within {limit.TotalSeconds:0} s. Check the store."));
                }

                return TimestampOffset.None with { ErrorCode = ErrorCode.RequestTimedOut };
            }
            catch (ObjectStoreException failure)
            {
                if (log.LogStartOffset > from)
                {
                    // Retention may have deleted the segment during the search.
                    continue;
                }

                Report(partition, from, failure);
                return TimestampOffset.None with { ErrorCode = ErrorCode.ReplicaNotAvailable };
            }

            searched = to;
            local = wantsLargest ? local : await FindLocalAsync().ConfigureAwait(false);
            if (local.ErrorCode != ErrorCode.OffsetMovedToTieredStorage)
            {
                return local;
            }
        }
    }

    private static RemoteRead ReadOf(in ReadBounds bounds) =>
        new(bounds.From, bounds.UpTo, Math.Max(bounds.MaxBytes, 0), MinOneBatch: true) { MemoryOwner = bounds.MemoryOwner };

    private static bool IsMissing(in RemoteReadResult read, in ReadBounds bounds) => read.IsMissing && read.NextOffset <= bounds.From;

    private static bool NeedsAborted(in RemoteReadResult read, in ReadBounds bounds) => bounds.WantsAborted && read.HasTransactions;

    private static RemotePartition NameOf(Partition partition) => new(partition.Id.Topic, partition.TopicId, partition.Id.Partition);

    private static ObjectStoreException Unavailable(string message) => new(StoreFault.Unavailable, message);

    /// <summary>Runs a lookup, which returns null if the catalog lacks a segment. It is then repeated with a fresh catalog.</summary>
    private async Task<T> InCatalogAsync<T>(Partition partition, long from, Func<RemoteLog, Task<T?>> lookup, CancellationToken cancellation)
        where T : struct
    {
        for (bool isFresh = false; ; isFresh = true)
        {
            var remote = partition.Log.Tiering.Remote;
            if (remote is not null && await lookup(remote).ConfigureAwait(false) is { } found)
            {
                return found;
            }

            if (isFresh && ReferenceEquals(remote, partition.Log.Tiering.Remote))
            {
                throw Unavailable(
                    $"__remote_log_metadata lacks a segment between offset {from} and the local start, {partition.Log.LocalLogStartOffset}. "
                    + "If that segment is lost, move the log start past it with delete-records.");
            }

            await RefreshAsync(partition, cancellation).ConfigureAwait(false);
        }
    }

    private async Task RefreshAsync(Partition partition, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(SlowLookup, tasks.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await tier.RefreshAsync(NameOf(partition), ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw Unavailable(
                $"__remote_log_metadata could not be read within {SlowLookup.TotalSeconds} s. Check that its partitions have leaders.");
        }
    }

    private async Task<RemoteBatches?> ReadAsync(PartitionLog log, RemoteLog remote, ReadBounds bounds)
    {
        var history = log.Tiering.History;
        var read = await tier.Reader.ReadAsync(remote, history, ReadOf(bounds), tasks.Stopping).ConfigureAwait(false);
        if (!NeedsAborted(read, bounds))
        {
            return IsMissing(read, bounds) ? null : new RemoteBatches(read, null);
        }

        bool isKept = false;
        try
        {
            var aborted = await tier.Reader.AbortedTransactionsAsync(remote, history, bounds.From, read.NextOffset, tasks.Stopping)
                .ConfigureAwait(false);

            // A marker could lie between the segments that were searched and the local ones.
            isKept = aborted.IsComplete || aborted.SearchedEnd >= log.LocalLogStartOffset;
            return isKept ? new RemoteBatches(read, aborted) : null;
        }
        finally
        {
            if (!isKept)
            {
                read.Records!.Dispose();
            }
        }
    }

    private async Task<TimestampOffset?> FindAsync(PartitionLog log, RemoteLog remote, Search search, CancellationToken cancellation)
    {
        var history = log.Tiering.History;
        try
        {
            var finding = search.WantsLargest
                ? tier.Reader.FindLargestTimestampAsync(remote, history, search.MinTimestamp, search.From, search.To, cancellation)
                : tier.Reader.FindTimestampAsync(remote, history, search.MinTimestamp, search.From, search.To, cancellation);
            return await finding.ConfigureAwait(false);
        }
        catch (ObjectStoreException) when (!remote.From(search.From, history).Any(segment => segment.End >= search.To))
        {
            return null;
        }
    }

    /// <summary>A segment that retention has deleted in the meantime is no failure. A follower's log start may not show that yet.</summary>
    private void Report(Partition partition, long from, Exception failure)
    {
        var log = partition.Log;
        if (from >= Math.Max(log.LogStartOffset, log.Tiering.Remote?.DeletedEnd(log.Tiering.History) ?? 0))
        {
            tier.ReportReadFailure(NameOf(partition), failure);
        }
    }

    private readonly record struct Search(long MinTimestamp, bool WantsLargest, long From, long To);
}
