using System.Collections.Immutable;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.History;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// A partition that this broker has a replica of: its log, its <see cref="Leadership"/>, and the fetches that watch it. It lives from the metadata change
/// that assigns it to this broker to the one that removes it. Thread-safe: each part has a short lock of its own.
/// </summary>
internal sealed class Partition
{
    private const int NoEpochSaid = -1;

    private readonly ReplicationContext _context;
    private readonly Leadership _leadership;
    private readonly PartitionWatchers _consumers;
    private readonly PartitionWatchers _followers;
    private volatile PartitionLog _log;
    private AppendTimes? _appendTimes;
    private int _replicas;

    internal Partition(TopicPartition id, Guid topicId, PartitionLog log, long highWatermark, ReplicationContext context)
    {
        Id = id;
        TopicId = topicId;
        _consumers = new PartitionWatchers(context.Tasks.Threads);
        _followers = new PartitionWatchers(context.Tasks.Threads);
        _log = log;
        Watch(log);
        _context = context;
        Repair = new(this, context);
        _leadership = new(this, context);
        log.Retention.Commits = _leadership;
        AsFollower = new(this, _leadership, context);
        _leadership.Begin(Math.Clamp(highWatermark, log.LocalLogStartOffset, log.LogEndOffset));
    }

    /// <summary>Raised after each move of the high watermark, on the thread that moved it, with no lock held.</summary>
    public event Action? HighWatermarkMoved;

    /// <summary>Raised when the role changes, the partition is removed, or the log's start moves. The thread may hold locks.</summary>
    internal event Action? RoleOrStartChanged;

    /// <summary>Raised when remote records have been downloaded for a reader, or that has failed. No lock is held.</summary>
    internal event Action? RemoteReadEnded;

    public TopicPartition Id { get; }

    public Guid TopicId { get; }

    /// <summary>The log. It is replaced when the replica moves to another log directory.</summary>
    public PartitionLog Log => _log;

    public int LeaderEpoch => Role.LeaderEpoch;

    /// <summary>Every record below this offset is on all in-sync replicas. Consumers can read up to it.</summary>
    public long HighWatermark => _leadership.HighWatermark;

    /// <summary>Whether a write that waits for its commit may be accepted (<c>min.insync.replicas</c>).</summary>
    public bool HasEnoughInSyncReplicas => _leadership.HasEnoughInSync;

    /// <summary>Whether the leader would refuse such writes if one more replica left the ISR.</summary>
    internal bool IsAtMinIsr => _leadership.IsAtMinInSync;

    internal PartitionRole Role => _leadership.Role;

    /// <inheritdoc cref="Leadership.IsDeposed"/>
    internal bool IsDeposed => _leadership.IsDeposed;

    /// <inheritdoc cref="Leadership.IsHandingOver"/>
    internal bool IsHandingOver => _leadership.IsHandingOver;

    /// <inheritdoc cref="Leadership.MayBeDeposed"/>
    internal bool MayBeDeposed => _leadership.MayBeDeposed;

    /// <inheritdoc cref="Leadership.MayHideRecords"/>
    internal bool MayHideRecords => _leadership.MayHideRecords;

    /// <inheritdoc cref="Leadership.IsCommittingInherited"/>
    internal bool IsCommittingInherited => _leadership.IsCommittingInherited;

    internal ReplicaRepair Repair { get; }

    internal FollowingReplica AsFollower { get; }

    /// <inheritdoc cref="ReplicationContext.RemoteReads"/>
    internal RemoteReads? RemoteReads => _context.RemoteReads;

    /// <summary>Whether this replica is among the <see cref="WithdrawnReplicas"/>.</summary>
    internal bool IsWithdrawn => _context.IsWithdrawn(Id);

    /// <summary>Whether this replica follows a leader, and gets its records late or never.</summary>
    internal bool IsFallingBehind => Role is { IsLeader: false, LeaderId: >= 0 } && (Repair.IsOutOfSync || IsWithdrawn || Log.Activity.WritesHang);

    /// <summary>Null if the broker has no remote store.</summary>
    internal RemoteTier? Tier => _context.Tier;

    /// <summary>Whether this broker leads, and a follower in the ISR has all its records.</summary>
    internal bool HasSuccessor => _leadership.Followers.HasSuccessor();

    /// <summary>Whether a record is committed only when other brokers have fetched it.</summary>
    internal bool IsReplicated => Volatile.Read(ref _replicas) > 1 || _leadership.HasFollowers;

    /// <summary>Null unless produced records must name a registered schema. Set by the metadata publisher only.</summary>
    internal SchemaRules? SchemaRules { get; set; }

    /// <summary>Whether a write with acks=1 is treated like one with acks=all. Set by the metadata publisher only.</summary>
    internal bool ReplicatesBeforeAck { get; set; }

    /// <summary>For <c>barnabas revert</c>, so only a compacted topic with a remote store has them, once it has been written to.</summary>
    internal AppendTimes? AppendTimes => _appendTimes;

    /// <summary>Leads the partition, or applies a change of its replicas. Called by the metadata publisher only.</summary>
    internal void Lead(PartitionRegistration partition)
    {
        Volatile.Write(ref _replicas, partition.Replicas.Length);
        AsFollower.OnLeading(partition);
        if (_leadership.Lead(partition))
        {
            EndPolls();
        }
        else
        {
            // A broker may have become a replica, or ceased to be one.
            _followers.MakeDue();
        }
    }

    /// <summary>Follows another broker, or none while there is no leader. Returns whether the role is new. Called by the metadata publisher only.</summary>
    internal bool Follow(PartitionRegistration partition) => Follow(partition, new(partition.Leader, partition.LeaderEpoch, IsLeader: false));

    /// <summary>Takes the epoch of an election without leading it. Called by the metadata publisher only.</summary>
    internal void Decline(PartitionRegistration partition) => Follow(partition, PartitionRole.None with { LeaderEpoch = partition.LeaderEpoch });

    /// <summary>See <see cref="PartitionRole.AwaitsStore"/>. Called by the metadata publisher only.</summary>
    internal void AwaitStore(PartitionRegistration partition) =>
        Follow(partition, PartitionRole.None with { LeaderEpoch = partition.LeaderEpoch, AwaitsStore = true });

    /// <summary>
    /// Applies the topic's configuration, with <c>min.insync.replicas</c> limited to the number of replicas. Called by the metadata publisher only.
    /// </summary>
    public void Configure(LogConfig config, int? minInSyncReplicas)
    {
        // Tiering ends only when the controller confirms that it is still off. Metadata that lags could otherwise give up records from after its return.
        ChangeLog(log => log.UpdateConfig(config.Tiering is null && Tier is not null && log.Config.Tiering is { } tiering
            ? config with { Tiering = tiering with { IsCopyDisabled = true }, IsProvisional = true }
            : config));
        _leadership.RequireInSync(minInSyncReplicas);
    }

    /// <summary>Wakes all waiting requests. A partition that is removed but not deleted has moved to other brokers, or its disk has failed.</summary>
    internal void OnRemoved(bool isDeleted)
    {
        _leadership.Leave(PartitionRole.None with { LeaderEpoch = LeaderEpoch }, isDeleted ? ErrorCode.UnknownTopicOrPartition : ErrorCode.NotLeaderOrFollower);
        _consumers.Close();
        _followers.Close();
        RoleOrStartChanged?.Invoke();
    }

    /// <summary>Sends the waiting requests away, because another broker leads in a later epoch.</summary>
    internal void Depose(int successorEpoch)
    {
        _leadership.Depose(successorEpoch);
        EndPolls();
    }

    /// <summary>Compares the leader epoch that a client knows (-1 if it does not send one) with the current one (KIP-320).</summary>
    public ErrorCode CheckLeaderEpoch(int known)
    {
        int current = LeaderEpoch;
        return known == NoEpochSaid || known == current ? ErrorCode.None
            : known < current ? ErrorCode.FencedLeaderEpoch
            : ErrorCode.UnknownLeaderEpoch;
    }

    /// <summary>
    /// Appends the batches of one request, writing offsets and epochs into them in place, and ends the long polls that now have enough to read.
    /// The call waits for the write, but only the resulting task for a flush. Also takes a copy request, which the caller has authorized.
    /// </summary>
    internal ValueTask<AppendResult> AppendAsync(Memory<byte> batches, Arrival? copied = null) => CopyEnvelope.Is(batches.Span)
        ? AppendCopyAsync(batches, copied)
        : ConcludeAsync(AppendUnflushed(batches, LeaderEpoch, AppendOrigin.Client), batches.Span);

    /// <summary>
    /// Like <see cref="AppendAsync"/>, but for a thread that must not wait for the disk. Returns false, with nothing changed, if the append would have
    /// to wait. If a flush is due, the resulting task waits for it.
    /// </summary>
    internal bool TryAppend(Memory<byte> batches, out ValueTask<AppendResult> result)
    {
        var log = Log;
        bool appended = log.TryAppendAsLeader(batches, LeaderEpoch, AppendOrigin.Client, out var appending) && !IsReplaced(log, appending);
        result = appended ? ConcludeAsync(appending, batches.Span) : default;
        return appended;
    }

    /// <summary>
    /// Appends a coordinator's batch under the rules for acks=all: the leader epoch must still be the one that the coordinator knows, and there must be enough
    /// in-sync replicas. Does not wait for a flush that is due; the high watermark passes the batch when the flush is done.
    /// </summary>
    public AppendResult AppendAsCoordinator(Memory<byte> batch, int leaderEpoch) => AppendAsCoordinator(batch, leaderEpoch, AppendOrigin.Coordinator);

    internal AppendResult AppendAsCoordinator(Memory<byte> batch, int leaderEpoch, AppendOrigin origin)
    {
        if (leaderEpoch != LeaderEpoch)
        {
            return AppendResult.Failed(ErrorCode.NotLeaderOrFollower, $"The leader epoch is {LeaderEpoch}, not {leaderEpoch}.");
        }

        if (!HasEnoughInSyncReplicas)
        {
            return AppendResult.Failed(ErrorCode.NotEnoughReplicas, "There are fewer in-sync replicas than min.insync.replicas asks for.");
        }

        var log = Log;
        if (!log.TryAppendAsLeader(batch, leaderEpoch, origin, out var result) || IsReplaced(log, result))
        {
            result = AppendUnflushed(batch, leaderEpoch, origin);
        }

        if (result.IsFlushDue)
        {
            StartFlush(result);
            return result;
        }

        return Conclude(result, batch.Span);
    }

    /// <summary>
    /// Appends a batch that was decided on the log up to <paramref name="end"/>, under the rules for acks=all. Fails with OFFSET_OUT_OF_RANGE if the log has grown
    /// since. Waits for the disk.
    /// </summary>
    internal AppendResult AppendAt(long end, Memory<byte> batch, int leaderEpoch) => HasEnoughInSyncReplicas
        ? Conclude(Log.AppendAsLeaderAt(end, batch, leaderEpoch), batch.Span)
        : AppendResult.Failed(Role.IsLeader ? ErrorCode.NotEnoughReplicas : ErrorCode.NotLeaderOrFollower, $"{Id} cannot commit anything on this broker.");

    /// <inheritdoc cref="LeaderState.PossibleSuccessors"/>
    internal (int[] Followers, int Needed)? PossibleSuccessors() => _leadership.Followers.PossibleSuccessors();

    /// <summary>
    /// Waits until appended records are on all in-sync replicas. The error says why that did not happen in time.
    /// </summary>
    internal ValueTask<ErrorCode> WhenCommittedAsync(in AppendResult appended, TimeSpan limit) => _leadership.WhenCommittedAsync(appended.LastOffset + 1, appended.LeaderEpoch, limit);

    /// <summary>Whether another leader has committed records for which this broker can no longer wait.</summary>
    internal async Task<bool> IsCommittedBySuccessorAsync(AppendResult appended) =>
        !IsDeposed && appended.LastOffset < await _context.AskSuccessor(this, appended.LeaderEpoch).ConfigureAwait(false);

    /// <inheritdoc cref="LeaderState.IsOnProposedIsr"/>
    internal bool IsOnProposedIsr(in AppendResult appended) => _leadership.IsOnProposedIsr(appended.LastOffset + 1, appended.LeaderEpoch);

    /// <summary>Waits until no reachable replica has records below an offset. Returns their lowest log start offset.</summary>
    internal Task<(ErrorCode Error, long LowWatermark)> WhenDeletedAsync(long offset, TimeSpan limit) => _leadership.WhenDeletedAsync(offset, limit);

    /// <summary>
    /// Replaces the log with its copy in another log directory. Returns false if the copy is too far behind, and the error if the log cannot be replaced.
    /// </summary>
    internal (ErrorCode Error, bool IsDone) TryReplaceLog(PartitionLog copy, MovingLogs moving)
    {
        var original = Log;
        if (Repair.MustNotLead)
        {
            // The copy would not know that it lacks records.
            return (ErrorCode.ReplicaNotAvailable, false);
        }

        Watch(copy);
        var result = moving.TryFinish(original, copy, () => _log = copy);
        if (result.IsDone)
        {
            OnLogReplaced(original, copy);
        }

        return result;
    }

    /// <summary>Continues with the copy that has replaced this replica's log, or the log of an earlier object for this replica.</summary>
    internal void OnLogReplaced(PartitionLog original, PartitionLog copy)
    {
        Watch(copy);
        _log = copy;

        // Both may have changed while the copy was replacing the original.
        copy.UpdateConfig(original.Config);
        copy.Retention.Commits = _leadership;
        _leadership.OnLogReplaced();
        EndPolls();
    }

    internal void Report(PartitionEvent happened) => _context.Report(happened);

    /// <summary>Changes the log, and its replacement too if it was replaced in the meantime.</summary>
    internal void ChangeLog(Action<PartitionLog> change)
    {
        PartitionLog log;
        do
        {
            log = Log;
            change(log);
        }
        while (log != Log);
    }

    /// <summary>Reads records from the requested offset up to the high watermark, as a range of a segment file.</summary>
    public FetchPartitionResult Read(FetchedPartition asked, int maxBytes, bool atLeastOneBatch, FetchLimits limits) =>
        PartitionReading.Read(this, asked, maxBytes, atLeastOneBatch, limits);

    /// <summary>Updates a follower's state from its fetch. Returns false if the sender is not a follower, or its broker epoch is stale.</summary>
    internal bool OnFollowerFetch(FollowerFetch fetch, long logEnd) => _leadership.OnFetch(fetch, logEnd);

    /// <inheritdoc cref="Leadership.OnConfirmation"/>
    internal void OnFollowerConfirmation(FollowerConfirmation confirmation) => _leadership.OnConfirmation(confirmation);

    /// <inheritdoc cref="FollowerFacts.Include"/>
    internal bool IsFollowedBy(int brokerId, long brokerEpoch) => _leadership.Followers.Include(brokerId, brokerEpoch);

    /// <summary>Returns the broker from which a consumer in a rack should read an offset, or null for this broker.</summary>
    internal int? ReplicaNear(string rack, long offset) => _leadership.Followers.ReplicaNear(rack, offset);

    /// <summary>Whether consumers may be sent to followers, which then have to learn at once when the high watermark moves.</summary>
    internal bool IsReadFromFollowers => _context.ReplicaNear is not null;

    /// <summary>Whether the bytes sent to followers count towards this broker's replication throttle.</summary>
    internal bool IsThrottled => _context.Throttle.Covers(Id);

    /// <summary>Whether a follower currently gets no records because the throttle is exceeded. In-sync replicas are never throttled.</summary>
    internal bool HoldsUp(int brokerId) => _context.Throttle.DelayMs() > 0 && !_leadership.Followers.IsExemptFromThrottle(brokerId);

    /// <inheritdoc cref="FollowerFacts.IsInSync"/>
    internal bool IsInSync(int brokerId) => _leadership.Followers.IsInSync(brokerId);

    /// <summary>Removes followers from the ISR that have been behind for too long. Called by the <see cref="FollowerChecks"/>.</summary>
    internal void CheckFollowers() => _leadership.CheckFollowers();

    /// <inheritdoc cref="Leadership.SampleFollowers"/>
    internal void SampleFollowers() => _leadership.SampleFollowers();

    /// <inheritdoc cref="Leadership.OnFollowerSick"/>
    internal void OnFollowerSick()
    {
        _leadership.OnFollowerSick();
        SendConsumersAwayIfBehind();
    }

    /// <summary>Handles the controller's response to a proposed ISR. Returns whether it has to be proposed again.</summary>
    internal bool OnIsrAnswer(IsrChange change, ErrorCode error, ImmutableArray<int> isr, int partitionEpoch) =>
        _leadership.OnIsrAnswer(change, error, isr, partitionEpoch);

    /// <summary>Serves ListOffsets. The latest offset depends on the isolation level: it is the offset up to which this client may read.</summary>
    public TimestampOffset OffsetFor(long timestamp, IsolationLevel isolation) => PartitionOffsets.Find(this, timestamp, isolation);

    /// <summary>
    /// Serves ListOffsets v0: the base offsets of at most <paramref name="max"/> segments that were last written before a timestamp, newest first.
    /// </summary>
    public List<long> OffsetsBefore(long timestamp, int max) => [.. Log.OffsetsBefore(timestamp, HighWatermark, max)];

    /// <summary>Serves DeleteRecords. The low watermark is the offset below which no reachable replica has records.</summary>
    public (ErrorCode Error, long LowWatermark) DeleteRecordsBefore(long offset)
    {
        const long UpToHighWatermark = -1;
        if ((Log.Config.CleanupPolicy & CleanupPolicy.Delete) == 0)
        {
            return (ErrorCode.PolicyViolation, UpToHighWatermark);
        }

        var error = ErrorCode.None;
        ChangeLog(log => error = log.DeleteRecords(offset == UpToHighWatermark ? log.Retention.Limit : offset));
        return error == ErrorCode.None ? (error, Log.LogStartOffset) : (error, UpToHighWatermark);
    }

    public IReadOnlyList<ActiveProducer> ActiveProducers() => Log.ActiveProducers();

    /// <summary>Followers watch the end of the log, consumers the high watermark.</summary>
    internal PartitionWatchers WatchersOf(bool isFollower) => isFollower ? _followers : _consumers;

    /// <summary>Ends the long polls of consumers that now have enough. Called by the <see cref="Leadership"/>, with no lock held.</summary>
    internal void OnCommitted(long bytes)
    {
        AsFollower.OnCommittedAsLeader();
        HighWatermarkMoved?.Invoke();

        // The size of records from before this leader epoch is not known.
        _consumers.OnReadable(bytes > 0 ? bytes : PartitionWatchers.Plenty);
        if (IsReadFromFollowers)
        {
            _followers.OnChanged();
        }
        else
        {
            // The new high watermark goes along with the next records.
            _followers.MakeDue();
        }
    }

    /// <summary>The newly committed records came with earlier responses, so their size is not known here.</summary>
    internal void OnCommittedByLeader()
    {
        HighWatermarkMoved?.Invoke();
        _consumers.OnChanged();
    }

    internal void MakeDue()
    {
        _consumers.MakeDue();
        _followers.MakeDue();
        RoleOrStartChanged?.Invoke();
    }

    internal void OnRemoteReadEnded()
    {
        _consumers.OnChanged();
        RemoteReadEnded?.Invoke();
    }

    private bool Follow(PartitionRegistration partition, PartitionRole role)
    {
        Volatile.Write(ref _replicas, partition.Replicas.Length);
        if (role == Role)
        {
            SendConsumersAwayIfBehind();
            return false;
        }

        AsFollower.OnNewLeader(partition);
        ChangeLog(log => log.Follow(partition.LeaderEpoch));
        _leadership.Leave(role, ErrorCode.NotLeaderOrFollower);
        EndPolls();
        return true;
    }

    private AppendResult AppendUnflushed(Memory<byte> batches, int leaderEpoch, AppendOrigin origin)
    {
        var log = Log;
        var result = log.AppendUnflushed(batches, leaderEpoch, origin);
        return IsReplaced(log, result) ? AppendUnflushed(batches, leaderEpoch, origin) : result;
    }

    /// <summary>The result has the log's end in place of the base offset, because the writer goes on from there.</summary>
    private async ValueTask<AppendResult> AppendCopyAsync(Memory<byte> envelope, Arrival? arrival)
    {
        PartitionLog log;
        AppendResult result;
        do
        {
            log = Log;
            result = log.AppendCopy(envelope, LeaderEpoch, arrival);
        }
        while (IsReplaced(log, result));

        // A writer sends an empty request to see that its copy has ended, so that refusal is no event.
        if (envelope.Length > CopyEnvelope.Size || result.ErrorCode != ErrorCode.PolicyViolation)
        {
            result = await ConcludeAsync(result, []).ConfigureAwait(false);
        }

        return result with { BaseOffset = result.LastOffset + 1 };
    }

    private void Watch(PartitionLog log)
    {
        log.OnStartMovedOrFailed = MakeDue;
        log.Flusher.OnCaughtUp = CommitFlushed;
        log.Damage.OnFound = OnDamageFound;
    }

    /// <summary>Whether an append came too late, because the log was replaced in the meantime.</summary>
    private bool IsReplaced(PartitionLog log, in AppendResult result) => result.ErrorCode == ErrorCode.NotLeaderOrFollower && log != Log;

    /// <summary>A method of its own, so that appends without a flush allocate no closure.</summary>
    private void StartFlush(AppendResult appended) =>
        _context.Tasks.Start("flushing a coordinator's records", () => ConcludeFlushedAsync(appended));

    private ValueTask<AppendResult> ConcludeAsync(in AppendResult appended, ReadOnlySpan<byte> batches)
    {
        if (Tier is not null && appended is { ErrorCode: ErrorCode.None, IsDuplicate: false, SizeInBytes: > 0 }
            && (_appendTimes is not null || Log.Config.IsCompacted))
        {
            if (_appendTimes is null)
            {
                Interlocked.CompareExchange(ref _appendTimes, new AppendTimes(Id.Partition), null);
            }

            _appendTimes.Add(appended, batches, _context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        }

        return appended.IsFlushDue ? new(ConcludeFlushedAsync(appended)) : new(Conclude(appended, batches));
    }

    /// <summary>The followers copy and flush the records meanwhile. The high watermark still waits for this flush.</summary>
    private async Task<AppendResult> ConcludeFlushedAsync(AppendResult appended)
    {
        Task<ErrorCode> flushing = Log.Flusher.FlushAsync();
        OfferToFollowers(appended);
        ErrorCode flush = await flushing.ConfigureAwait(false);

        // A reassignment closes the log of the leader that it removes, whose successor may have the records.
        return flush != ErrorCode.None && !Role.IsLeader && await IsCommittedBySuccessorAsync(appended).ConfigureAwait(false)
            ? appended
            : OnDurable(AfterFlush(appended, flush), []);
    }

    private AppendResult AfterFlush(in AppendResult appended, ErrorCode flush) =>
        flush == ErrorCode.None ? appended : AppendResult.Failed(ErrorCode.KafkaStorageError, $"The log of {Id} could not be flushed.");

    /// <summary>Concludes an append that needs no flush.</summary>
    private AppendResult Conclude(in AppendResult result, ReadOnlySpan<byte> batches)
    {
        OnDurable(result, batches);
        OfferToFollowers(result);
        return result;
    }

    /// <summary>Ends the long polls of followers that now have enough.</summary>
    private void OfferToFollowers(in AppendResult result)
    {
        if (result is { ErrorCode: ErrorCode.None, IsDuplicate: false, SizeInBytes: > 0 })
        {
            _followers.OnReadable(result.SizeInBytes);
        }
    }

    /// <summary>Called when the records are as durable as configured. Without followers they are committed, so that consumers can read them.</summary>
    private AppendResult OnDurable(in AppendResult result, ReadOnlySpan<byte> batches)
    {
        if (result.ErrorCode == ErrorCode.None && !result.IsDuplicate)
        {
            // A copy writes nothing for a local marker, or when it is asked for its end.
            if (result.SizeInBytes > 0)
            {
                _context.Traffic.OnAppended(TopicId, result.SizeInBytes, result.LastOffset - result.BaseOffset + 1);
                _leadership.OnAppended(result.BaseOffset, result.LastOffset + 1, result.SizeInBytes, result.LeaderEpoch);
            }
        }
        else
        {
            _context.History.OnNotAppended(Id, batches, result);
            if (result.ErrorCode == ErrorCode.KafkaStorageError)
            {
                _context.OnRefused(Log);
            }
            else if (result.IsDuplicate)
            {
                // The flush of the first attempt may have failed.
                OnFlushedLate(result.LastOffset + 1, result.LeaderEpoch);
            }
        }

        return result;
    }

    /// <summary>The epoch is read first, so that an offset from before a truncation cannot count in a later one.</summary>
    private void CommitFlushed()
    {
        int leaderEpoch = LeaderEpoch;
        OnFlushedLate(Log.DurableEnd, leaderEpoch);
    }

    /// <summary>The followers may not have heard of records whose append has ended with an error.</summary>
    private void OnFlushedLate(long end, int leaderEpoch)
    {
        _leadership.OnFlushed(end, leaderEpoch);
        if (end > HighWatermark)
        {
            _followers.OnChanged();
        }
    }

    private void EndPolls()
    {
        _consumers.OnChanged();
        _followers.OnChanged();
        RoleOrStartChanged?.Invoke();
    }

    /// <summary>A fetch session reads a partition again only after a change.</summary>
    private void SendConsumersAwayIfBehind()
    {
        if (IsFallingBehind)
        {
            _consumers.OnChanged();
        }
    }

    private void OnDamageFound() => _context.OnDamaged(this);
}
