using System.Collections.Immutable;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// A partition's leader and high watermark and, while this broker leads, the followers' progress and the requests that wait for them. Owned by its
/// <see cref="Partition"/>. Thread-safe, with one short lock, which is taken before the append lock of the log, never after it. Waiters continue after the lock
/// is released.
/// </summary>
internal sealed class Leadership(Partition partition, ReplicationContext context) : ICommitProgress
{
    /// <summary>A healthy disk with a queue returns each call well within this time.</summary>
    private const int MaxStallSeconds = 10;

    private readonly Lock _gate = new();
    private readonly UncommittedRecords _uncommitted = new();
    private readonly PriorityQueue<ReplicationWait, long> _deletions = new();
    private readonly HandoverRisk _handover = new(context.Lease, context.Sickness?.Links, context.Time);
    private readonly LeaderInvariants? _invariants = Invariants.AreChecked ? new(partition, context.BrokerId) : null;
    private volatile PartitionRole _role = PartitionRole.None;
    private volatile bool _hasEnoughInSync;
    private volatile bool _isAtMinInSync;
    private volatile bool _hasFollowers;
    private int _factor;
    private int _replicas;
    private int? _minInSync = 1;
    private long _highWatermark;

    /// <summary>Null while another broker leads. Guarded by the lock.</summary>
    private LeaderState? _leading;

    /// <summary>The epoch since which this broker has led without a break. What it appended before that may have been truncated.</summary>
    private int _leadsSince;

    /// <summary>Whether the partition is among the <see cref="FollowerChecks"/>. Guarded by the lock.</summary>
    private bool _awaitsCheck;

    /// <summary>The latest leader epoch in which the flush of the inherited records has failed.</summary>
    private volatile int _failedFlushEpoch = -1;

    /// <summary>The latest leader epoch in which another broker is known to lead.</summary>
    private volatile int _successorEpoch = -1;

    public PartitionRole Role => _role;

    /// <summary>Whether another broker leads by now, although the metadata publisher has yet to say so.</summary>
    public bool IsDeposed => _role is { IsLeader: true } role && role.LeaderEpoch < _successorEpoch;

    /// <summary>Whether this broker is stopping, and still leads a partition that another broker can take over.</summary>
    public bool IsHandingOver => context.Hold is { HasBegun: true } && _handover.HasSuccessor && _role.IsLeader && !IsDeposed;

    /// <summary>Whether a record that is not committed yet may be dropped, although this broker goes on running.</summary>
    public bool MayBeDeposed => _hasFollowers && (!_role.IsLeader || IsDeposed || IsHandingOver || _handover.IsPresent);

    public long HighWatermark => Volatile.Read(ref _highWatermark);

    /// <summary>Whether this broker leads, and acknowledged records may lie above its high watermark.</summary>
    public bool MayHideRecords => HighWatermark < _role.InheritedEnd;

    /// <summary>
    /// Whether <see cref="MayHideRecords"/> is about to end by itself, because the commit needs only a flush and the
    /// followers' next fetches. Nobody should wait for a commit that needs another replica or a repaired disk.
    /// </summary>
    public bool IsCommittingInherited => MayHideRecords && _hasEnoughInSync && _failedFlushEpoch != _role.LeaderEpoch
        && partition.Log.Activity.Stall is not { Seconds: >= MaxStallSeconds };

    public bool HasEnoughInSync => _hasEnoughInSync;

    public bool IsAtMinInSync => _isAtMinInSync;

    /// <summary>Includes members of the ISR that have no replica any more.</summary>
    public bool HasFollowers => _hasFollowers;

    public bool IsStalled => _role.IsLeader ? !_hasEnoughInSync : partition.Repair.IsOutOfSync;

    public FollowerFacts Followers => new(this, context);

    /// <summary>Starts from the high watermark at the broker's last shutdown.</summary>
    public void Begin(long highWatermark)
    {
        _highWatermark = highWatermark;
        _invariants?.HighWatermark = highWatermark;
        partition.Log.UpdateHighWatermark(highWatermark);
    }

    /// <summary>Leads the partition, or applies a change of its replicas. Returns whether the leader epoch is new.</summary>
    public bool Lead(PartitionRegistration registration)
    {
        bool isNew = _role is not { IsLeader: true } role || role.LeaderEpoch != registration.LeaderEpoch;
        if (isNew)
        {
            partition.ChangeLog(log => log.BeginLeaderEpoch(registration.LeaderEpoch));
            if (registration.MissedDeletion is { } deletion)
            {
                MissedDeletions.Adopt(partition, deletion);
            }
        }

        Change(before =>
        {
            _factor = EffectiveMinimum.FactorOf(registration);
            _replicas = registration.Replicas.Length;
            _leadsSince = before is null ? registration.LeaderEpoch : _leadsSince;
            if (isNew)
            {
                var log = partition.Log;
                long start = log.Epochs.Entries is [.., var last] && last.Epoch == registration.LeaderEpoch ? last.StartOffset : log.LogEndOffset;
                _leading = new(context.BrokerId, registration.LeaderEpoch, start)
                {
                    BrokerEpochsMayFall = context.BrokerEpochsMayFall,
                    ReassignmentsEndInSteps = context.ReassignmentsEndInSteps,
                    Sickness = context.Sickness,
                };
                _leading.OnAppended(Durability.EndOf(partition));
                _role = new(context.BrokerId, registration.LeaderEpoch, IsLeader: true) { EpochStart = start, InheritedEnd = log.LogEndOffset };
            }

            _leading!.Apply(registration, context.Time.MonotonicMs);
        });
        FlushInherited(isNew);
        return isNew;
    }

    /// <summary>Gives up leadership, and completes all waits with the given outcome.</summary>
    public void Leave(PartitionRole role, ErrorCode outcome)
    {
        List<ReplicationWait>? waits;
        lock (_gate)
        {
            _role = role;
            _leading = null;
            _hasEnoughInSync = false;
            waits = TakeAllWaits();
            CheckInvariants();
        }

        ReplicationWait.EndAll(waits, outcome);
    }

    /// <summary>Ends the waits of a leader that has a successor. Needs no disk, unlike a new role.</summary>
    public void Depose(int successorEpoch)
    {
        List<ReplicationWait>? waits;
        lock (_gate)
        {
            _successorEpoch = Math.Max(_successorEpoch, successorEpoch);
            waits = IsDeposed ? TakeAllWaits() : null;
        }

        ReplicationWait.EndAll(waits, ErrorCode.NotLeaderOrFollower);
    }

    /// <summary>Applies <c>min.insync.replicas</c>, or its default for null.</summary>
    public void RequireInSync(int? replicas) => Change(_ => _minInSync = replicas);

    /// <summary>Called when the records below an offset have become durable, and their size is not known.</summary>
    public void OnFlushed(long end, int leaderEpoch) => OnAppended(end, end, bytes: 0, leaderEpoch);

    /// <summary>Called when records of this leader are as durable as configured. Without followers they are committed.</summary>
    /// <remarks>The bytes are those of the records from <paramref name="start"/> to <paramref name="end"/>.</remarks>
    public void OnAppended(long start, long end, int bytes, int leaderEpoch)
    {
        Effects effects = default;
        int[] unheard = [];
        lock (_gate)
        {
            if (_leading is { } leading && leaderEpoch >= _leadsSince)
            {
                // Earlier records were never counted if their flush failed. A fetch that wakes too soon waits again.
                if (start > leading.End)
                {
                    _uncommitted.Add(start, PartitionWatchers.Plenty);
                }

                long nowMs = context.Time.MonotonicMs;
                leading.OnAppended(end);
                leading.TimeFollowers(nowMs);
                _uncommitted.Add(end, bytes);
                RequestCheckIfUnsettled(leading);
                Commit(leading, nowMs, ref effects);
                CheckInvariants();
                unheard = [.. leading.Unheard];
            }
        }

        // No producer may be waiting for the commit, but until then the records have one copy and no readers.
        Remind(unheard);
        CarryOut(effects);
    }

    /// <summary>Waits until what was appended below an offset in an epoch is on all in-sync replicas. The error says why that did not happen in time.</summary>
    public ValueTask<ErrorCode> WhenCommittedAsync(long offset, int leaderEpoch, TimeSpan limit)
    {
        Task<ErrorCode> ended;
        int[] unheard;
        lock (_gate)
        {
            if (_leading is null || leaderEpoch < _leadsSince || IsDeposed)
            {
                return new(ErrorCode.NotLeaderOrFollower);
            }

            if (_highWatermark >= offset)
            {
                return new(OutcomeOfCommit());
            }

            var wait = new ReplicationWait(offset, limit, context.Time);
            _uncommitted.Add(wait);
            CheckInvariants();
            ended = wait.WaitAsync();
            unheard = [.. _leading.Unheard];
        }

        Remind(unheard);
        return new(ended);
    }

    /// <inheritdoc cref="LeaderState.IsOnProposedIsr"/>
    public bool IsOnProposedIsr(long offset, int leaderEpoch)
    {
        lock (_gate)
        {
            return _leading is { } leading && leaderEpoch >= _leadsSince && !IsDeposed && leading.IsOnProposedIsr(offset);
        }
    }

    /// <summary>Reads the leader's state under the lock. Returns the default value while another broker leads.</summary>
    public TResult? Ask<TArgument, TResult>(TArgument argument, Func<LeaderState, TArgument, TResult> question)
    {
        lock (_gate)
        {
            return _leading is { } leading ? question(leading, argument) : default;
        }
    }

    /// <summary>Waits until no reachable replica has records below an offset. Returns their lowest log start offset.</summary>
    public async Task<(ErrorCode Error, long LowWatermark)> WhenDeletedAsync(long offset, TimeSpan limit)
    {
        Task<ErrorCode> ended;
        int[] followers;
        lock (_gate)
        {
            if (_leading is null)
            {
                return (ErrorCode.NotLeaderOrFollower, -1);
            }

            if (LowWatermarkOf(_leading) is var low && low >= offset)
            {
                return (ErrorCode.None, low);
            }

            var wait = new ReplicationWait(offset, limit, context.Time);
            _deletions.Enqueue(wait, offset);
            RequestCheckIfUnsettled(_leading);
            ended = wait.WaitAsync();
            followers = [.. _leading.Followers];
        }

        Array.ForEach(followers, context.Hurry);
        var error = await ended.ConfigureAwait(false);
        return (error, error == ErrorCode.None ? offset : -1);
    }

    /// <summary>Updates a follower's state from its fetch. Returns false if the sender is not a follower, is recorded as absent, or its broker epoch is stale.</summary>
    public bool OnFetch(FollowerFetch fetch, long logEnd)
    {
        if (Followers.IsOutdated(fetch.BrokerId, fetch.BrokerEpoch))
        {
            return false;
        }

        bool isKnown;
        bool isRejected;
        Effects effects;
        lock (_gate)
        {
            long nowMs = context.Time.MonotonicMs;
            isKnown = _leading?.OnFetch(fetch, logEnd, nowMs) == true;
            isRejected = isKnown && fetch.SentBytes > 0 && _leading!.Find(fetch.BrokerId)!.SeemsToRejectRecords;
            effects = Evaluate(nowMs, mayShrink: false);
            CheckInvariants();
        }

        CarryOut(effects);
        if (isRejected)
        {
            partition.Repair.Verify(fetch.Offset, fetch.SentBytes);
        }

        return isKnown;
    }

    /// <summary>Commits the records that a follower has flushed since its last fetch.</summary>
    public void OnConfirmation(FollowerConfirmation confirmation)
    {
        if (IsDeposed || Followers.IsOutdated(confirmation.BrokerId, confirmation.BrokerEpoch))
        {
            return;
        }

        Effects effects;
        lock (_gate)
        {
            long nowMs = context.Time.MonotonicMs;
            _leading?.OnConfirmation(confirmation, nowMs);
            effects = Evaluate(nowMs, mayShrink: false);
            CheckInvariants();
        }

        CarryOut(effects);
    }

    /// <summary>Removes followers from the ISR that have been behind for too long, and repeats a flush that has failed.</summary>
    public void CheckFollowers()
    {
        Change(_ => _awaitsCheck = false, mayShrink: true);
        FlushInherited(isNewEpoch: false);
    }

    /// <inheritdoc cref="SickFollowers.Sample"/>
    public void SampleFollowers()
    {
        lock (_gate)
        {
            _leading?.SampleFollowers(context.Time.MonotonicMs);
        }
    }

    /// <summary>Stops waiting for a follower that has just been found sick.</summary>
    public void OnFollowerSick() => Change(static _ => { });

    /// <summary>Handles the controller's response to a proposed ISR. Returns whether it has to be proposed again.</summary>
    public bool OnIsrAnswer(IsrChange change, ErrorCode error, ImmutableArray<int> isr, int partitionEpoch)
    {
        bool again = false;
        Change(leading => again = leading?.OnAnswer(change, error, isr, partitionEpoch) == true);
        return again;
    }

    /// <summary>
    /// Adopts the high watermark of the leader of an epoch; <paramref name="moved"/> is set if it has advanced. Returns false if this broker no longer follows
    /// that leader.
    /// </summary>
    public bool TryTakeFromLeader(int leaderEpoch, long highWatermark, out bool moved)
    {
        lock (_gate)
        {
            bool follows = _leading is null && _role.LeaderEpoch == leaderEpoch;
            moved = follows && TryAdvance(Math.Min(highWatermark, partition.Log.LogEndOffset));
            CheckInvariants();
            return follows;
        }
    }

    /// <summary>Called after a truncation. Only a follower's truncation can lower the high watermark, after an unclean election.</summary>
    public void OnTruncated()
    {
        lock (_gate)
        {
            Volatile.Write(ref _highWatermark, Math.Min(_highWatermark, partition.Log.LogEndOffset));

            // A log that has started over may begin above it, and this replica may have to lead before it fetches again.
            TryAdvance(partition.Log.LocalLogStartOffset);
            _invariants?.HighWatermark = _highWatermark;
        }
    }

    /// <summary>No producer is told that such records were replicated.</summary>
    public void OnUncommittedDeleted()
    {
        List<ReplicationWait>? waits;
        lock (_gate)
        {
            TryAdvance(partition.Log.LogStartOffset);
            _invariants?.HighWatermark = _highWatermark;
            _uncommitted.TakeBytes(_highWatermark);
            waits = _uncommitted.TakeWaits(_highWatermark);
        }

        ReplicationWait.EndAll(waits, ErrorCode.NotEnoughReplicasAfterAppend);
        partition.OnCommittedByLeader();
    }

    /// <summary>Sets the high watermark of a log that has replaced another.</summary>
    public void OnLogReplaced()
    {
        lock (_gate)
        {
            partition.Log.UpdateHighWatermark(_highWatermark);
        }
    }

    private void Remind(int[] followers)
    {
        foreach (int follower in followers)
        {
            context.Remind(follower, this);
        }
    }

    /// <summary>Records from before this leader epoch may still lack their flush, and no append need come to make up for it.</summary>
    private void FlushInherited(bool isNewEpoch)
    {
        // A replica that was catching up has not flushed even its committed records.
        bool isDue = isNewEpoch && partition.Log.Flusher.IsDue;
        LeaderState? owing;
        PartitionRole role;
        lock (_gate)
        {
            role = _role;
            owing = isDue || _leading?.End < role.InheritedEnd ? _leading : null;
        }

        if (owing is not null)
        {
            var log = partition.Log;
            context.Tasks.Start("flushing the records of an earlier leader", () => Durability.FlushAsync(
                log, then: () => Change(_ => owing.OnAppended(role.InheritedEnd)), onFailure: () => OnInheritedFlushFailed(role)));
        }
    }

    private void OnInheritedFlushFailed(PartitionRole role)
    {
        _failedFlushEpoch = role.LeaderEpoch;
        CarryOut(new Effects { ServesWithoutInherited = true });
    }

    /// <summary>Changes the leader's state and applies the consequences: more records may be committed, and the ISR may have to change.</summary>
    private void Change(Action<LeaderState?> change, bool mayShrink = false)
    {
        Effects effects;
        lock (_gate)
        {
            change(_leading);
            effects = Evaluate(context.Time.MonotonicMs, mayShrink);
            CheckInvariants();
        }

        CarryOut(effects);
    }

    /// <summary>Draws the consequences of the leader's state. Called under the lock.</summary>
    private Effects Evaluate(long nowMs, bool mayShrink)
    {
        Effects effects = default;
        if (_leading is not { } leading)
        {
            return effects;
        }

        RequestCheckIfUnsettled(leading);
        leading.MinInSync = leading.MayHaveEligibleReplicas
            ? EffectiveMinimum.BesideEligible(_minInSync, _factor, _replicas)
            : EffectiveMinimum.Of(_minInSync, _factor);
        effects.ServesWithoutInherited = _hasEnoughInSync && !leading.HasEnoughInSync && MayHideRecords;
        _hasEnoughInSync = leading.HasEnoughInSync;
        _hasFollowers = leading.IsReplicated;
        _isAtMinInSync = leading.Isr.Length == leading.MinInSync;
        Commit(leading, nowMs, ref effects);
        while (_deletions.TryPeek(out _, out long offset) && LowWatermarkOf(leading) >= offset)
        {
            (effects.Deleted ??= []).Add(_deletions.Dequeue());
        }

        if (leading.IsReplicated && context.ActiveEpochOf(context.BrokerId) is { } selfEpoch)
        {
            effects.Proposal = leading.Propose(_highWatermark, nowMs, context.MaxLagMs, context.ActiveEpochOf, selfEpoch, mayShrink);
            if (effects.Proposal is not null)
            {
                context.History.OnProposed(partition.Id, leading, nowMs, context.MaxLagMs);
            }
        }

        _handover.Update(leading, nowMs);
        return effects;
    }

    /// <summary>Called under the lock. A deletion also needs checks, because it stops waiting for a follower that has been fenced.</summary>
    private void RequestCheckIfUnsettled(LeaderState leading)
    {
        if (!_awaitsCheck && (leading.End < _role.InheritedEnd || (leading.IsReplicated && (!leading.IsSettled || _deletions.Count > 0))))
        {
            _awaitsCheck = true;
            context.Checks.Add(partition);
        }
    }

    /// <summary>Advances the high watermark as far as the in-sync replicas allow. Called under the lock.</summary>
    private void Commit(LeaderState leading, long nowMs, ref Effects effects)
    {
        bool commitsInherited = _highWatermark < _role.InheritedEnd;
        if (TryAdvance(leading.CommittedEnd(nowMs, context.MaxLagMs, context.ActiveEpochOf)))
        {
            // The size of inherited records is not known, and a consumer must not go on waiting for bytes that are there.
            effects.CommittedBytes = _uncommitted.TakeBytes(_highWatermark) + (commitsInherited ? PartitionWatchers.Plenty : 0);
            effects.Committed = _uncommitted.TakeWaits(_highWatermark);
        }
    }

    /// <summary>Ends every event. Called under the lock.</summary>
    private void CheckInvariants() => _invariants?.Check(this, _leading, _uncommitted, _awaitsCheck);

    private void CarryOut(in Effects effects)
    {
        if (effects.CommittedBytes is { } bytes)
        {
            using var waits = DiskWaits.Allow();
            partition.OnCommitted(bytes);
            ReplicationWait.EndAll(effects.Committed, OutcomeOfCommit());
        }

        if (effects.ServesWithoutInherited)
        {
            partition.WatchersOf(isFollower: false).OnChanged();
        }

        if (effects.Proposal is { } proposal)
        {
            context.Propose(partition, proposal);
        }

        ReplicationWait.EndAll(effects.Deleted, ErrorCode.None);
    }

    /// <summary>The records are committed, but the ISR may have become too small in the meantime.</summary>
    private ErrorCode OutcomeOfCommit() => _hasEnoughInSync ? ErrorCode.None : ErrorCode.NotEnoughReplicasAfterAppend;

    private long LowWatermarkOf(LeaderState leading) => leading.LowWatermark(partition.Log.LogStartOffset, context.ActiveEpochOf);

    /// <summary>
    /// Advances the high watermark, and returns false if it is already there or beyond. The log is updated first, and under the lock: otherwise, if two appends
    /// finish at the same time, it could keep the lower value, and read_committed consumers would not see the last records until the next append.
    /// </summary>
    private bool TryAdvance(long to)
    {
        if (to <= _highWatermark)
        {
            return false;
        }

        partition.Log.UpdateHighWatermark(to);
        Volatile.Write(ref _highWatermark, to);
        return true;
    }

    private List<ReplicationWait>? TakeAllWaits()
    {
        var waits = _uncommitted.Clear();
        while (_deletions.TryDequeue(out var wait, out _))
        {
            (waits ??= []).Add(wait);
        }

        return waits;
    }

    /// <summary>What is left to do after the lock is released.</summary>
    private struct Effects
    {
        /// <summary>Null unless the high watermark has moved.</summary>
        public long? CommittedBytes;
        public List<ReplicationWait>? Committed;
        public List<ReplicationWait>? Deleted;
        public IsrChange? Proposal;

        /// <summary>Whether consumers must no longer wait for the commit of the inherited records.</summary>
        public bool ServesWithoutInherited;
    }
}
