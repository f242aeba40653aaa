using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Planning;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Lets an elected replica continue after the uploaded records that it lacks, before it leads. It changes the log as a
/// follower in the new epoch, so any later role fences it. Used once.
/// </summary>
/// <param name="replica">Its role is the one that <see cref="Partition.AwaitStore"/> gave it.</param>
/// <param name="hasLostLog">Whether its log is a new, empty one. The metadata topic may have been on the same disk.</param>
/// <param name="disk">Changes the log.</param>
/// <param name="tasks">Owns the search.</param>
internal sealed class StoreCatchUp(Partition replica, bool hasLostLog, DiskThreads disk, NodeTasks tasks)
{
    /// <summary>An unclean election prefers availability to the latest records.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    /// <summary>The leaders of the metadata topic are often being elected at the same time.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly PartitionRole _role = replica.Role;
    private readonly RemoteTier _tier = replica.Tier!;
    private readonly RemotePartition _id = new(replica.Id.Topic, replica.TopicId, replica.Id.Partition);
    private readonly long _started = tasks.Time.GetTimestamp();

    /// <summary>Set if giving up would lose the whole partition, or leave the log half changed.</summary>
    private volatile bool _mustFinish;
    private volatile bool _hasEnded;
    private bool _hasReportedWait;

    public int LeaderEpoch => _role.LeaderEpoch;

    public bool HasEnded => _hasEnded;

    private TimeSpan Elapsed => tasks.Time.GetElapsedTime(_started);

    private bool IsWanted =>
        replica.Role == _role && replica.Log.Config.Tiering is not null && (_mustFinish || Elapsed < MaxWait);

    public async Task RunAsync()
    {
        _mustFinish = hasLostLog;
        await tasks.Threads.Yield().ConfigureAwait(false);
        while (IsWanted && !await TryAsync().ConfigureAwait(false))
        {
            await tasks.DelayAsync(Pause).ConfigureAwait(false);
        }

        _tier.Problems.Forget(TieringWork.CatchUp, _id);
        _hasEnded = true;
    }

    private async Task<bool> TryAsync()
    {
        try
        {
            if (await AwaitWhileWantedAsync(FindAsync()).ConfigureAwait(false) is { } target)
            {
                await ContinueAtAsync(target).ConfigureAwait(false);
            }

            return true;
        }
        catch (Exception failure) when (!tasks.IsStop(failure))
        {
            ReportWait(failure);
            return false;
        }
    }

    /// <summary>A search does not change the log, so one that hangs can be left behind.</summary>
    private async Task<Target?> AwaitWhileWantedAsync(Task<Target?> search)
    {
        Task ended = tasks.RunAsync(
            "searching the remote store", async () => await ((Task)search).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));
        while (await Task.WhenAny(ended, tasks.DelayAsync(Pause)).ConfigureAwait(false) != ended && IsWanted)
        {
            tasks.Stopping.ThrowIfCancellationRequested();
            ReportWait(failure: null);
        }

        return search.IsCompleted ? await search.ConfigureAwait(false) : null;
    }

    private async Task<Target?> FindAsync()
    {
        await _tier.RefreshAsync(_id, tasks.Stopping).ConfigureAwait(false);
        var recovery = new SegmentRecovery(_tier, _id, tasks.Stopping);
        if (hasLostLog)
        {
            await recovery.RunAsync(0, long.MaxValue).ConfigureAwait(false);
        }

        PartitionLog log = replica.Log;
        EpochHistory own = log.Tiering.History;
        RemoteLog remote = log.Tiering.Remote
            ?? throw new ObjectStoreException(StoreFault.Unavailable, $"The segments of {_id} are not known yet.");
        Exception? damage = null;
        foreach (RemoteSegment segment in CatchUpPlan.Candidates(remote, own, log.LogStartOffset, LeaderEpoch))
        {
            if (own.Epochs.Count > 0 && own.AgreedEnd(segment) > segment.EndOffset)
            {
                return new Target(segment, EndState: null, log.LogStartOffset);
            }

            _mustFinish |= log.LogStartOffset == log.LogEndOffset;
            try
            {
                return await TargetAfterAsync(segment, remote, recovery.FirstListed ?? 0).ConfigureAwait(false);
            }
            catch (Exception failure) when (IsDamage(failure))
            {
                // The segments before it are still worth having.
                _tier.ReportReadFailure(_id, failure);
                damage = failure;
            }
        }

        // If none can be read, this may be the wrong store.
        return damage is null ? null : throw new ObjectStoreException(StoreFault.Unreadable, damage.Message, damage);

        static bool IsDamage(Exception failure) =>
            failure is InvalidDataException or ObjectStoreException { Fault: StoreFault.Unreadable or StoreFault.NoSuchObject };
    }

    private async Task<Target?> TargetAfterAsync(RemoteSegment segment, RemoteLog remote, long firstListed)
    {
        SegmentEndState endState = await _tier.Segments.ReadEndStateAsync(segment, tasks.Stopping).ConfigureAwait(false);
        var point = RestartPoint.After(segment, endState, logStart: 0);
        var stored = new EpochHistory([.. point.Epochs.Where(entry => entry.StartOffset < point.Offset)], point.Offset);
        PartitionLog log = replica.Log;
        long? start = CatchUpPlan.LogStart(remote, stored, log.LogStartOffset, log.LocalLogStartOffset, log.LogEndOffset, firstListed);
        return start is null ? null : new Target(segment, endState, start.Value) { Divergence = log.Tiering.History.DivergenceFrom(stored) };
    }

    private async Task ContinueAtAsync(Target target)
    {
        if (target.EndState is { } endState)
        {
            await SetAsideAsync(target.Divergence).ConfigureAwait(false);
            _mustFinish = true;
            long end = replica.Log.LogEndOffset;
            await ChangeAsync(() => replica.AsFollower.Restart(target.Segment, endState, target.LogStart, LeaderEpoch))
                .ConfigureAwait(false);
            replica.Report(new ReplicationEvent.CaughtUpWithStore(replica.Id, end, target.Segment.EndOffset + 1));
        }

        // The log takes no records until its restart is durable.
        Require(await tasks.UntilStopping(replica.Log.Flusher.FlushAsync()).ConfigureAwait(false));
        await ChangeAsync(AbortOpenTransactions).ConfigureAwait(false);
    }

    private async Task SetAsideAsync(long offset)
    {
        Func<ErrorCode> prepare = () => replica.AsFollower.PrepareToDrop(offset, LeaderEpoch, mayEmpty: true);
        ErrorCode error;
        while ((error = await tasks.UntilStopping(disk.Run(prepare)).ConfigureAwait(false)) == ErrorCode.ReplicaNotAvailable && IsWanted)
        {
            await tasks.DelayAsync(Pause).ConfigureAwait(false);
        }

        Require(error);
    }

    /// <summary>
    /// A segment is uploaded only after its transactions have ended. So those that are open at its end have lost their
    /// markers. They would hold up readers for good, or take the outcome of their producer's next transaction.
    /// </summary>
    private ErrorCode AbortOpenTransactions()
    {
        ActiveProducer[] open = [.. replica.ActiveProducers().Where(static producer => producer.CurrentTransactionStartOffset >= 0)];
        long end = replica.Log.LogEndOffset;
        byte[] markers = [.. open.SelectMany((producer, index) => AbortMarker(producer, end + index))];
        ErrorCode error = replica.AsFollower.Append(markers, LeaderEpoch, highWatermark: end, logStart: 0);
        foreach (ActiveProducer producer in error == ErrorCode.None ? open : [])
        {
            replica.Report(new ReplicationEvent.MarkerLost(replica.Id, producer.ProducerId, producer.CurrentTransactionStartOffset));
        }

        return error;
    }

    private byte[] AbortMarker(ActiveProducer producer, long offset) => ControlRecords.EndTransactionBatch(
        new EndTransactionMarker(ControlRecordType.Abort, Math.Max(0, producer.CoordinatorEpoch)),
        producer.ProducerId,
        producer.ProducerEpoch,
        tasks.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        offset,
        LeaderEpoch);

    private async Task ChangeAsync(Func<ErrorCode> change)
    {
        ErrorCode error = await tasks.UntilStopping(disk.Run(change)).ConfigureAwait(false);
        await tasks.Threads.Yield().ConfigureAwait(false);
        Require(error);
    }

    private void Require(ErrorCode error)
    {
        if (error != ErrorCode.None)
        {
            throw new IOException($"The log of {replica.Id} cannot be changed: {error}.");
        }
    }

    private void ReportWait(Exception? failure)
    {
        if (Elapsed < QuietTime || !IsWanted || tasks.IsStopping)
        {
            return;
        }

        if (failure is not null)
        {
            _tier.Problems.OnFailed(TieringWork.CatchUp, _id, failure);
        }

        if (!_hasReportedWait)
        {
            _hasReportedWait = true;
            replica.Report(new ReplicationEvent.AwaitsStore(replica.Id, _mustFinish ? null : MaxWait));
        }
    }

    /// <summary>The segment to continue after. Without an end state, the log ends there already.</summary>
    private sealed record Target(RemoteSegment Segment, SegmentEndState? EndState, long LogStart)
    {
        /// <summary>The offset from which the store lacks the log's own records.</summary>
        public long Divergence { get; init; }
    }
}
