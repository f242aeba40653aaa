using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Client.Clusters;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Records;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Replicates partitions from one leader: fetches the next records and appends them on the connection's thread, which may wait for a write. Runs until
/// disposed. The methods are thread-safe.
/// </summary>
internal sealed partial class ReplicaFetcher : IAsyncDisposable
{
    /// <summary>The first version with topic ids, which every KRaft broker supports.</summary>
    private const short LowestFetchVersion = 13;

    /// <summary>The first version that has the follower's id together with its broker epoch (KIP-903).</summary>
    private const short FirstVersionWithReplicaState = 15;

    /// <summary>
    /// The pauses after this many errors add up to several seconds. Fewer are normal while the leader does not know a new topic or epoch yet.
    /// </summary>
    private const int UsualFailures = 10;

    /// <summary>
    /// A withdrawn replica fetches only this often, to learn which records are deleted. Any fetch may make an Apache Kafka leader take it back into the ISR,
    /// where it holds up acks=all.
    /// </summary>
    private const long WithdrawnIntervalMs = 30_000;

    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(50);

    /// <summary>Keeps a repeated unexpected failure from flooding the log.</summary>
    private static readonly TimeSpan FailureBackoff = TimeSpan.FromSeconds(1);

    private readonly BrokerLink _link;
    private readonly IFetcherOwner _owner;
    private readonly FetchedData _data;
    private readonly FetchPlan _plan;
    private readonly FetcherFlushes _flushes;
    private readonly ReplicationThrottle _throttle;
    private readonly SilentLeaders _silent;
    private readonly Func<TopicPartition, bool> _isWithdrawn;
    private readonly int _brokerId;
    private readonly int _largeResponseBytes;
    private readonly Threads _threads;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private readonly Dictionary<FollowedPartition, Partition> _partitions = [];
    private readonly Dictionary<ErrorCode, OnceAMinute> _warnings = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private Completion _work;

    /// <summary>Null while the leader responds.</summary>
    private IDisposable? _silence;

    /// <param name="link">The connection to the leader. The fetcher disposes it.</param>
    /// <param name="settings">The settings of its requests, and what it shares with other fetchers.</param>
    /// <param name="owner">Takes the partitions that belong to another fetcher.</param>
    /// <param name="predecessors">Completes when the fetchers that had its partitions before no longer write to them.</param>
    /// <param name="tasks">Owns its loop.</param>
    /// <param name="logger">For truncations and errors.</param>
    public ReplicaFetcher(BrokerLink link, ReplicaFetchersOptions settings, IFetcherOwner owner, Task predecessors, NodeTasks tasks, ILogger logger)
    {
        FetchPlanOptions options = settings.Plan;
        _link = link;
        _owner = owner;
        _data = new FetchedData(link, options, tasks, logger, _stopping.Token);
        _plan = new(options);
        _flushes = new FetcherFlushes(_plan, _gate, options.Runs, ConfirmAsync, tasks, _stopping.Token);
        _throttle = settings.Throttle;
        _silent = settings.Silent;
        _isWithdrawn = options.IsWithdrawn;
        _brokerId = options.BrokerId;
        _largeResponseBytes = options.LargeResponseBytes;
        _threads = tasks.Threads;
        _time = tasks.Time;
        _work = new(_threads);
        _logger = logger;
        _running = tasks.RunAsync($"fetching from broker {link.Node.Id}", () => RunAsync(predecessors));
    }

    /// <summary>The leader that it fetches from.</summary>
    public BrokerNode Leader => _link.Node;

    public bool IsIdle
    {
        get
        {
            lock (_gate)
            {
                return _plan.Count == 0;
            }
        }
    }

    /// <inheritdoc cref="FetchPlan.IsActive"/>
    public bool IsActive
    {
        get
        {
            lock (_gate)
            {
                return _plan.IsActive;
            }
        }
    }

    public void Follow(Partition partition, int leaderEpoch)
    {
        lock (_gate)
        {
            Forget(partition);
            var followed = FollowerLog.Begin(partition, leaderEpoch);
            _partitions.Add(followed, partition);
            _plan.Add(followed);
            SuspendIfWithdrawn(partition, followed);
            _work.Complete();
        }
    }

    public void Unfollow(Partition partition)
    {
        lock (_gate)
        {
            Forget(partition);
        }
    }

    /// <summary>Gives a partition up for another fetcher. Returns false if it is no longer followed in that leader epoch.</summary>
    public bool TryRelease(FollowedPartition followed)
    {
        lock (_gate)
        {
            if (!_partitions.Remove(followed))
            {
                return false;
            }

            _plan.Remove(followed.TopicId, followed.Index);
            return true;
        }
    }

    /// <summary>Continues where another fetcher has released a partition.</summary>
    public void Adopt(Partition partition, FollowedPartition released)
    {
        lock (_gate)
        {
            FollowedPartition followed = released.ForAnotherPlan();
            _partitions.Add(followed, partition);
            _plan.Add(followed);
            if (released.IsSuspended)
            {
                _plan.Suspend(followed, _time.MonotonicMs, delayMs: 0);
            }

            _work.Complete();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _threads.CancelAsync(_stopping).ConfigureAwait(false);
        lock (_gate)
        {
            _work.Complete();
        }

        await _link.DisposeAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        EndSilence();
        _stopping.Dispose();
    }

    private void Forget(Partition partition)
    {
        if (_plan.Find(partition.TopicId, partition.Id.Partition) is { } known)
        {
            _plan.Remove(known.TopicId, known.Index);
            _partitions.Remove(known);
        }
    }

    private async Task RunAsync(Task predecessors)
    {
        await _threads.Share(predecessors).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool hasBegun = false;
        Func<FollowedPartition, long> delayMsOf = DelayMsOf;
        Func<FollowedPartition, bool> isFlushing = followed => FollowerFlush.HoldsBack(_partitions[followed], followed);
        Func<FollowedPartition, DiskActivity> diskOf = followed => _partitions[followed].Log.Activity;
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                if (!hasBegun)
                {
                    AskFromLogEnds();
                    hasBegun = true;
                }

                int maxWaitMs = _owner.MaxWaitMsOf(this);
                FetchRequest? request;
                bool isReport;
                lock (_gate)
                {
                    request = _plan.Next(_time.MonotonicMs, delayMsOf, isFlushing);
                    isReport = request is null;
                    request ??= _plan.NextReport(_time.MonotonicMs);
                    if (request is not null)
                    {
                        _flushes.LongestDelay(diskOf)?.AddTo(request);
                    }

                    _work = _work.Task.IsCompleted && !_stopping.IsCancellationRequested ? new(_threads) : _work;
                }

                if (request is null)
                {
                    EndSilence();
                    await WaitForWorkAsync().ConfigureAwait(false);
                    continue;
                }

                request.MaxWaitMs = Math.Min(request.MaxWaitMs, maxWaitMs);
                using var answer = await _link.AskAsync(ApiKey.Fetch, version => InVersion(request, version), _stopping.Token, isDirect: true).ConfigureAwait(false);
                EndSilence();
                if (!isReport)
                {
                    await TakeAsync(answer.Response).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return;
            }
            catch (BrokerLinkException failure)
            {
                if (_silence is null && !_stopping.IsCancellationRequested)
                {
                    _silence = _silent.Begin(Leader, failure.Message);
                    LogNotAnswered(Leader, failure.Message);
                }

                ReturnBacklogs();
                await RetryAfterAsync(RetryBackoff).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                LogFailed(failure, Leader);
                await RetryAfterAsync(FailureBackoff).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The leader may refuse a second connection, for example because of a limit.</summary>
    private void ReturnBacklogs()
    {
        KeyValuePair<FollowedPartition, Partition>[] apart;
        lock (_gate)
        {
            apart = [.. _partitions.Where(static pair => pair.Key.Backlog == Backlog.Apart)];
        }

        foreach (var (followed, partition) in apart)
        {
            followed.Backlog = Backlog.Remainder;
            _owner.HandOver(this, partition, followed);
        }
    }

    private async Task ConfirmAsync(FetchRequest request)
    {
        try
        {
            await _link.TellIfConnectedAsync(ApiKey.Fetch, request).ConfigureAwait(false);
        }
        catch (BrokerLinkException failure)
        {
            // The pending fetch fails too, and the next one repeats the confirmation.
            LogNotConfirmed(Leader, failure.Message);
        }
    }

    private void EndSilence()
    {
        _silence?.Dispose();
        _silence = null;
    }

    private long DelayMsOf(FollowedPartition followed)
    {
        var id = _partitions[followed].Id;
        if (_isWithdrawn(id))
        {
            return followed.WithdrawnUntilMs - _time.MonotonicMs;
        }

        return _throttle.Covers(id) ? _throttle.DelayMs() : 0;
    }

    /// <summary>Called under the lock.</summary>
    private bool SuspendIfWithdrawn(Partition partition, FollowedPartition followed)
    {
        if (!_isWithdrawn(partition.Id))
        {
            return false;
        }

        followed.WithdrawnUntilMs = _time.MonotonicMs + WithdrawnIntervalMs;
        _plan.Suspend(followed, _time.MonotonicMs, WithdrawnIntervalMs);
        return true;
    }

    private void AskFromLogEnds()
    {
        lock (_gate)
        {
            foreach (var (followed, partition) in _partitions.Where(static pair => pair.Key.Offset != FollowedPartition.ProbeOffset))
            {
                FollowerLog.Proceed(_plan, partition, followed);
            }
        }
    }

    private FetchRequest InVersion(FetchRequest request, short version)
    {
        if (version < LowestFetchVersion)
        {
            throw new BrokerLinkException(ErrorCode.UnsupportedVersion, $"{Leader} is too old to be followed: it does not know topics by their ids.");
        }

        if (version < FirstVersionWithReplicaState)
        {
            (request.ReplicaId, request.ReplicaState) = (_brokerId, new());
        }

        return request;
    }

    private async Task WaitForWorkAsync()
    {
        Task work;
        long? due;
        lock (_gate)
        {
            (work, due) = (_work.Task, _plan.NextDueMs);
        }

        if (due is null)
        {
            await work.ConfigureAwait(false);
            return;
        }

        long pause = Math.Max(due.Value - _time.MonotonicMs, 0) + 1;
        await Task.WhenAny(work, _threads.Delay(TimeSpan.FromMilliseconds(pause), _time, _stopping.Token)).ConfigureAwait(false);
    }

    private async Task RetryAfterAsync(TimeSpan pause)
    {
        lock (_gate)
        {
            _plan.OnFailure();
        }

        await _threads.Delay(pause, _time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task TakeAsync(FetchResponse response)
    {
        lock (_gate)
        {
            if (!_plan.OnAnswer(response))
            {
                return;
            }
        }

        bool isLarge = RecordBytesOf(response) >= _largeResponseBytes;
        ResponseFlush flush = _flushes.Begin();
        foreach (var topic in response.Responses)
        {
            foreach (var data in topic.Partitions)
            {
                FollowedPartition? followed;
                Partition? partition = null;
                lock (_gate)
                {
                    followed = _plan.FindAsked(topic.TopicId, data.PartitionIndex);
                    if (followed is not null)
                    {
                        partition = _partitions[followed];
                    }
                }

                if (followed is null || partition is null)
                {
                    continue;
                }

                var error = await _data.ApplyAsync(partition, followed, data).ConfigureAwait(false);
                Proceed(partition, followed, error);
                if (error == ErrorCode.None && _throttle.Covers(partition.Id))
                {
                    Throttle(partition, followed, data);
                }

                bool hasFailed = error != ErrorCode.None || data.ErrorCode != ErrorCode.None;
                bool leaves = followed.ChangesFetcher(hasFailed ? null : partition.Log.LogEndOffset < data.HighWatermark, isLarge);
                bool hasNewRecords = !hasFailed && !leaves && data.Records.Length > 0;
                flush.Add(partition, followed, hasNewRecords, startsNow: isLarge || leaves);
                if (leaves)
                {
                    _owner.HandOver(this, partition, followed);
                }
            }
        }

        await _flushes.EndAsync(flush).ConfigureAwait(false);
    }

    private static long RecordBytesOf(FetchResponse response)
    {
        long bytes = 0;
        foreach (var topic in response.Responses)
        {
            foreach (var data in topic.Partitions)
            {
                bytes += data.Records.Length;
            }
        }

        return bytes;
    }

    /// <summary>Records the fetched bytes. If the throttle is exceeded, the partition is suspended, unless it has all committed records.</summary>
    private void Throttle(Partition partition, FollowedPartition followed, FetchResponse.PartitionData data)
    {
        _throttle.Record(data.Records.Length);
        long delayMs = data.HighWatermark <= partition.Log.LogEndOffset ? 0 : _throttle.DelayMs();
        lock (_gate)
        {
            if (delayMs > 0 && !followed.IsSuspended && _plan.Find(followed.TopicId, followed.Index) == followed)
            {
                _plan.Suspend(followed, _time.MonotonicMs, delayMs);
            }
        }
    }

    private void Proceed(Partition partition, FollowedPartition followed, ErrorCode error)
    {
        lock (_gate)
        {
            if (_plan.Find(followed.TopicId, followed.Index) != followed)
            {
                return;
            }

            if (error == ErrorCode.None)
            {
                FollowerLog.Proceed(_plan, partition, followed);
                SuspendIfWithdrawn(partition, followed);
                return;
            }

            // A replica on a full disk still deletes records, and DeleteRecords waits for it to report that.
            followed.LogStart = partition.Log.LogStartOffset;
            if (!SuspendIfWithdrawn(partition, followed))
            {
                _plan.BackOff(followed, _time.MonotonicMs);
            }
        }

        // A lookup reports its own failures. A store that is down would otherwise be logged every second for each partition.
        bool awaitsStore = error == ErrorCode.OffsetMovedToTieredStorage && followed.Lookup is not null;
        if (followed.Failures > UsualFailures && !awaitsStore)
        {
            partition.Report(new ReplicationEvent.FetchRefused(partition.Id, Leader, error) { Level = LevelOf(error) });
        }
    }

    /// <summary>A leader may refuse thousands of partitions for the same reason, so one warning stands for all.</summary>
    private LogLevel LevelOf(ErrorCode error)
    {
        _warnings.TryAdd(error, new OnceAMinute(_time));
        return _warnings[error].TryPass() ? LogLevel.Warning : LogLevel.Debug;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Broker {Leader} cannot be followed at the moment: {Reason}")]
    private partial void LogNotAnswered(BrokerNode leader, string reason);

    [LoggerMessage(Level = LogLevel.Debug, Message = "A flush could not be confirmed to broker {Leader}: {Reason}")]
    private partial void LogNotConfirmed(BrokerNode leader, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Fetching from {Leader} failed unexpectedly; retrying. If this repeats, please report it")]
    private partial void LogFailed(Exception failure, BrokerNode leader);
}
