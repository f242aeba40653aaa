using System.Collections.Immutable;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The leader's view of a partition: what the followers have, what is committed, and who is in sync. A pure state machine that lives for one leader epoch. No
/// follower joins the ISR before it has reached <c>epochStart</c>, the epoch's first offset. Owned by the partition, which calls it under its lock.
/// </summary>
internal sealed class LeaderState(int brokerId, int leaderEpoch, long epochStart)
{
    private Follower[] _followers = [];
    private ImmutableArray<int> _isr = [];

    /// <summary>Members of the proposed ISR, which the controller may have accepted already.</summary>
    private ImmutableArray<int> _proposedIsr = [];

    /// <summary>Replicas that a complete reassignment removes. See <see cref="DismissedBy"/>.</summary>
    private ImmutableArray<int> _dismissed = [];

    /// <summary>Whether the controller has yet to end the reassignment that removes <see cref="_dismissed"/>.</summary>
    private bool _awaitsRemoval;

    /// <summary>Whether a reassignment takes the partition from this broker.</summary>
    private bool _isBeingRemoved;

    private IsrChange? _pending;
    private int _partitionEpoch = -1;

    /// <summary>The ISR that the controller has confirmed.</summary>
    public ImmutableArray<int> Isr => _isr;

    /// <summary>The first of the replicas.</summary>
    public int Preferred { get; private set; } = -1;

    /// <summary>The proposal that the controller may still accept.</summary>
    public IsrChange? Pending => _pending;

    /// <summary>The offset up to which this broker's records are as durable as configured.</summary>
    public long End { get; private set; }

    /// <summary><c>min.insync.replicas</c>, limited to the number of replicas. Nothing more is committed while the ISR is smaller.</summary>
    public int MinInSync { get; set; } = 1;

    /// <inheritdoc cref="ReplicationContext.BrokerEpochsMayFall"/>
    public bool BrokerEpochsMayFall { get; init; }

    /// <inheritdoc cref="ReplicationContext.ReassignmentsEndInSteps"/>
    public bool ReassignmentsEndInSteps { get; init; }

    /// <summary>Null if the leader waits for every follower until <c>replica.lag.time.max.ms</c> has passed.</summary>
    public SickFollowers? Sickness { get; init; }

    /// <summary>
    /// Whether the controller counts a replica outside the ISR as eligible to lead (KIP-966), or may do so: its response to a
    /// smaller ISR does not say, and the metadata comes later.
    /// </summary>
    public bool MayHaveEligibleReplicas { get; private set; }

    public bool HasEnoughInSync => _isr.Length >= MinInSync;

    public IEnumerable<int> Followers => _followers.Select(static follower => follower.BrokerId);

    /// <summary>Whether other brokers have replicas too, so that a record takes a while to be committed.</summary>
    public bool IsReplicated => _followers.Length > 0;

    /// <summary>
    /// Whether there is nothing to propose until something happens: the members of the ISR have everything, no other
    /// follower is fetching, and no complete reassignment is open.
    /// </summary>
    public bool IsSettled
    {
        get
        {
            int members = 1;
            foreach (var follower in _followers)
            {
                bool isMember = _isr.Contains(follower.BrokerId);
                members += isMember ? 1 : 0;
                if (follower.End != (isMember ? End : Follower.Unknown))
                {
                    return false;
                }
            }

            return members == _isr.Length && !_awaitsRemoval;
        }
    }

    /// <summary>
    /// Applies a metadata change, unless this leader already has it, or a later one, from the controller. A proposal in flight stays pending until then,
    /// because the controller may accept it at any time.
    /// </summary>
    public void Apply(PartitionRegistration partition, long nowMs)
    {
        if (partition.PartitionEpoch < _partitionEpoch)
        {
            return;
        }

        if (_partitionEpoch < 0 && ReassignmentsEndInSteps)
        {
            _dismissed = DismissedBy(partition);
        }

        Preferred = partition.Replicas is [var first, ..] ? first : brokerId;
        MayHaveEligibleReplicas = !partition.EligibleLeaderReplicas.IsEmpty;
        _isBeingRemoved = partition.RemovingReplicas.Contains(brokerId);
        _awaitsRemoval = !_dismissed.IsEmpty && !partition.RemovingReplicas.IsEmpty;
        if (partition.PartitionEpoch > _partitionEpoch)
        {
            _partitionEpoch = partition.PartitionEpoch;
            Confirm(partition.Isr);
        }

        // ZooKeeper keeps the replicas in a separate znode, so they can change within an epoch. A broker that
        // has lost its replica could get it back and be elected, so it counts for as long as it is in the ISR.
        _followers =
        [
            .. partition.Replicas.Union(_isr).Union(_proposedIsr).Where(replica => replica != brokerId).Select(
                replica => Find(replica) ?? new Follower(replica, _isr.Contains(replica) ? nowMs : Follower.Never)),
        ];
        foreach (var follower in _followers)
        {
            follower.IsAssigned = partition.Replicas.Contains(follower.BrokerId);
            follower.IsAdding = partition.AddingReplicas.Contains(follower.BrokerId);
            follower.IsWithdrawn = !follower.IsAssigned
                || _dismissed.Contains(follower.BrokerId)
                || partition.DirectoryOf(follower.BrokerId) == KafkaUuid.LostDirectory;
        }

        CheckInvariants();
    }

    public void OnAppended(long end) => End = Math.Max(End, end);

    /// <summary>Begins to time the followers that have had everything so far.</summary>
    public void TimeFollowers(long nowMs)
    {
        foreach (var follower in _followers)
        {
            follower.Delay.Update(follower.End, End, nowMs);
        }
    }

    /// <inheritdoc cref="SickFollowers.Sample"/>
    public void SampleFollowers(long nowMs) => Sickness?.Sample(this, _followers, nowMs);

    /// <summary>Returns false if the fetch comes from a broker that has no replica, or from an earlier incarnation of one.</summary>
    public bool OnFetch(FollowerFetch fetch, long leaderEnd, long nowMs)
    {
        if (Find(fetch.BrokerId) is not { IsAssigned: true } follower
            || (fetch.BrokerEpoch != Follower.Unknown && fetch.BrokerEpoch < follower.BrokerEpoch && !BrokerEpochsMayFall))
        {
            return false;
        }

        // A broker that has restarted may have a new disk to fill.
        bool isBypassed = (follower.IsBypassed && fetch.BrokerEpoch == follower.BrokerEpoch)
            || (Sickness?.Links.Find(follower.BrokerId) is { } sick && (fetch.BrokerEpoch == Follower.Unknown || fetch.BrokerEpoch == sick.Epoch));
        follower.OnFetch(fetch, leaderEnd, nowMs);
        follower.Delay.Update(follower.End, End, nowMs);
        follower.IsBypassed = isBypassed && !_isr.Contains(follower.BrokerId);
        return true;
    }

    /// <summary>Ignores a confirmation that was meant for another leader epoch, whose log may have had other records.</summary>
    public void OnConfirmation(FollowerConfirmation confirmation, long nowMs)
    {
        if (confirmation.LeaderEpoch == leaderEpoch && Find(confirmation.BrokerId) is { IsAssigned: true } follower)
        {
            follower.OnConfirmation(confirmation.BrokerEpoch, confirmation.Stored);
            follower.Delay.Update(follower.End, End, nowMs);
        }
    }

    /// <summary>
    /// Returns the offset below which every record is on all in-sync replicas, or -1 if that is not known yet. While a change of the ISR is pending, the larger
    /// ISR counts, and so does a follower that is about to join. For <paramref name="activeEpochOf"/>, see <see cref="Propose"/>.
    /// </summary>
    public long CommittedEnd(long nowMs, long maxLagMs, Func<int, long?> activeEpochOf)
    {
        if (!HasEnoughInSync)
        {
            return -1;
        }

        long end = End;
        foreach (var follower in _followers)
        {
            if (follower.End < end && IsAwaited(follower, nowMs, maxLagMs, activeEpochOf))
            {
                end = follower.End;
            }
        }

        return end;
    }

    /// <summary>Whether commits wait for a follower. See <see cref="CommittedEnd"/>.</summary>
    public bool IsAwaited(Follower follower, long nowMs, long maxLagMs, Func<int, long?> activeEpochOf) =>
        _isr.Contains(follower.BrokerId) || _proposedIsr.Contains(follower.BrokerId)
        || (follower.IsCaughtUp(End, nowMs, follower.IsBypassed ? Math.Min(maxLagMs, SickFollowers.MaxReturnLagMs) : maxLagMs)
            && IsEligible(follower, activeEpochOf));

    /// <summary>Followers in the ISR that have not fetched in this leader epoch yet, so that nothing can be committed.</summary>
    public IEnumerable<int> Unheard => Array.Exists(_followers, static follower => follower.End == Follower.Unknown)
        ? _followers.Where(follower => follower.End == Follower.Unknown && _isr.Contains(follower.BrokerId)).Select(static follower => follower.BrokerId)
        : [];

    /// <summary>Followers that the pending proposal removes from the ISR.</summary>
    public IEnumerable<Follower> Leaving => _followers.Where(follower => _pending is not null && _isr.Contains(follower.BrokerId) && !_proposedIsr.Contains(follower.BrokerId));

    /// <summary>Whether the pending proposal adds a follower to the ISR.</summary>
    public bool IsJoining(Follower follower) => _proposedIsr.Contains(follower.BrokerId) && !_isr.Contains(follower.BrokerId);

    /// <summary>Whether the pending proposal may end a reassignment, and with it this broker's leadership.</summary>
    public bool MayCompleteOwnRemoval => _isBeingRemoved && _proposedIsr.Length > _isr.Length;

    /// <summary>Whether the records below an offset are committed as soon as the controller accepts the pending proposal.</summary>
    public bool IsOnProposedIsr(long offset) =>
        _proposedIsr.Length > 1 && _proposedIsr.All(member => member == brokerId || Find(member)?.End >= offset);

    /// <summary>Followers in the ISR from which a consumer could read an offset, with their log end offsets.</summary>
    public IEnumerable<(int BrokerId, long End)> Having(long offset) => _followers
        .Where(follower => _isr.Contains(follower.BrokerId) && follower.LogStart <= offset && offset <= follower.End)
        .Select(static follower => (follower.BrokerId, follower.End));

    /// <summary>
    /// Returns followers, and how many of them have to know no newer leader epoch to prove that no successor has committed anything. Normally these are all in the
    /// larger ISR. Below <see cref="MinInSync"/> a replica outside it may be elected too, and then it takes so many that the rest could not commit alone.
    /// </summary>
    public (int[] Followers, int Needed) PossibleSuccessors()
    {
        int[] followers = HasEnoughInSync ? [.. _isr.Union(_proposedIsr).Where(member => member != brokerId)] : [.. Followers];
        return (followers, HasEnoughInSync ? followers.Length : followers.Length - MinInSync + 1);
    }

    /// <summary>The lowest log start offset among the reachable replicas. <paramref name="activeEpochOf"/> determines which brokers are reachable.</summary>
    public long LowWatermark(long logStart, Func<int, long?> activeEpochOf)
    {
        foreach (var follower in _followers)
        {
            if (activeEpochOf(follower.BrokerId) is not null && !follower.IsWithdrawn)
            {
                logStart = Math.Min(logStart, follower.LogStart);
            }
        }

        return logStart;
    }

    /// <summary>
    /// Proposes to add the followers that have everything committed, or to remove those that are sick or have been behind for too long. Returns null if there is
    /// nothing to change, or if an earlier proposal is still pending. <paramref name="activeEpochOf"/> returns a broker's epoch, or null if the broker is fenced, shutting
    /// down or unknown, and so may not join. <paramref name="selfEpoch"/> is this broker's epoch. <paramref name="mayShrink"/> is set only for the periodic check,
    /// as in Kafka: a follower joins at the high watermark, and needs a moment to reach the end of the log.
    /// </summary>
    public IsrChange? Propose(long highWatermark, long nowMs, long maxLagMs, Func<int, long?> activeEpochOf, long selfEpoch, bool mayShrink = true)
    {
        if (NextIsr(highWatermark, nowMs, maxLagMs, activeEpochOf, mayShrink) is not { } proposed)
        {
            return null;
        }

        _proposedIsr = proposed;
        _pending = new IsrChange(leaderEpoch, _partitionEpoch, WithEpochs(proposed, selfEpoch));
        CheckInvariants();
        return _pending;
    }

    /// <summary>Handles the controller's response to a proposal. Returns whether the proposal has to be resent.</summary>
    public bool OnAnswer(IsrChange change, ErrorCode error, ImmutableArray<int> isr, int partitionEpoch)
    {
        if (_pending != change)
        {
            return false;
        }

        switch (error)
        {
            case ErrorCode.None:
                if (partitionEpoch >= _partitionEpoch)
                {
                    MayHaveEligibleReplicas |= _isr.Except(isr).Any();
                    _partitionEpoch = partitionEpoch;
                    Confirm(isr);
                }

                return false;
            case ErrorCode.IneligibleReplica or ErrorCode.OperationNotAttempted:
                // The ISR is definitely unchanged.
                Confirm(_isr);
                return false;
            case ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId or ErrorCode.FencedLeaderEpoch or ErrorCode.InvalidUpdateVersion
                or ErrorCode.InvalidRequest or ErrorCode.NewLeaderElected:
                // The controller knows more than this broker, so wait for the metadata. Until then the larger ISR counts.
                return false;
            default:
                return true;
        }
    }

    public Follower? Find(int replica)
    {
        foreach (var follower in _followers)
        {
            if (follower.BrokerId == replica)
            {
                return follower;
            }
        }

        return null;
    }

    /// <summary>Runs for every fetch, so it allocates nothing unless the ISR has to change.</summary>
    private ImmutableArray<int>? NextIsr(long highWatermark, long nowMs, long maxLagMs, Func<int, long?> activeEpochOf, bool mayShrink)
    {
        if (_pending is not null)
        {
            return null;
        }

        // A controller may refuse any ISR with a member that has no replica, so those go first.
        var next = _isr;
        foreach (int member in _isr)
        {
            if (member != brokerId && Find(member) is not { IsAssigned: true })
            {
                next = next.Remove(member);
            }
        }

        if (next.Length < _isr.Length)
        {
            return next;
        }

        foreach (var follower in _followers)
        {
            bool hasCommitted = follower.End >= Math.Max(highWatermark, epochStart);
            if (!_isr.Contains(follower.BrokerId) && hasCommitted && !follower.OwesFlush && IsEligible(follower, activeEpochOf))
            {
                next = next.Add(follower.BrokerId);
            }
        }

        if (next.Length > _isr.Length)
        {
            return next;
        }

        foreach (var follower in _followers)
        {
            if (mayShrink && !follower.IsCaughtUp(End, nowMs, maxLagMs))
            {
                next = next.Remove(follower.BrokerId);
            }
        }

        foreach (var follower in _followers)
        {
            if (Sickness?.MustLeave(this, follower, next) == true)
            {
                next = next.Remove(follower.BrokerId);
            }
        }

        // A controller may not notice that a reassignment is complete until it gets a proposal, for example after an
        // unclean election. The old replicas cannot cause one by joining, so the check proposes the ISR as it is.
        return next.Length < _isr.Length || (mayShrink && _awaitsRemoval) ? next : null;
    }

    /// <summary>
    /// A follower that was proposed in vain may be shutting down or have lost its disk, so it is neither waited for nor proposed until it has fetched again. That
    /// also holds if the partition epoch that comes with a refusal arrives before the response.
    /// </summary>
    private void Confirm(ImmutableArray<int> isr)
    {
        foreach (var follower in _followers)
        {
            if ((_isr.Contains(follower.BrokerId) || _proposedIsr.Contains(follower.BrokerId)) && !isr.Contains(follower.BrokerId))
            {
                follower.OnLeft();
            }
        }

        _isr = isr;
        _proposedIsr = [];
        _pending = null;
        CheckInvariants();
    }

    /// <summary>Follows every change of the ISR or of the proposal. <see cref="LeaderInvariants"/> has the other rules.</summary>
    private void CheckInvariants()
    {
        if (!Invariants.AreChecked)
        {
            return;
        }

        Invariants.Require(
            _proposedIsr.Length == (_pending?.Isr.Length ?? 0),
            "The replicas that count for a commit are not those of the pending proposal.");
        Invariants.Require(
            _pending is null || _pending.PartitionEpoch == _partitionEpoch,
            $"A proposal of partition epoch {_pending?.PartitionEpoch} is still pending in epoch {_partitionEpoch}.");
        Invariants.Require(
            _pending is null || _proposedIsr.Contains(brokerId) || !_isr.Contains(brokerId),
            $"The leader {brokerId} proposes an ISR without itself.");
    }

    /// <summary>
    /// In ZooKeeper mode, Apache Kafka's controller ends a reassignment in steps: it takes the old replicas out of the
    /// ISR in a new leader epoch, has them deleted, and only then writes the assignment. It would accept an ISR with
    /// them again. So they stay out of every leader epoch that begins with all remaining replicas in sync.
    /// </summary>
    private static ImmutableArray<int> DismissedBy(PartitionRegistration partition)
    {
        var removing = partition.RemovingReplicas;
        return removing.IsEmpty || partition.Replicas.Except(removing).All(partition.Isr.Contains) ? removing : [];
    }

    /// <summary>A broker that has registered again since its last fetch may have lost records.</summary>
    private bool IsEligible(Follower follower, Func<int, long?> activeEpochOf) =>
        !follower.IsWithdrawn && activeEpochOf(follower.BrokerId) is { } epoch && (follower.BrokerEpoch == Follower.Unknown || follower.BrokerEpoch == epoch)
        && Sickness?.IsOnProbation(this, follower) != true;

    private ImmutableArray<(int, long)> WithEpochs(ImmutableArray<int> members, long selfEpoch) =>
        [.. members.Select(member => (member, member == brokerId ? selfEpoch : Find(member)?.BrokerEpoch ?? Follower.Unknown))];
}
