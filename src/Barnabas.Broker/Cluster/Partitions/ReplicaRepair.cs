using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Takes a replica that has damaged or lost records out of service, and back. It gives way to an in-sync replica that is
/// known to have them intact, its source. It cuts the damage off when the controller cannot elect it any more, and stays
/// withdrawn while the metadata credits it with records that it has yet to copy. Without a source it goes on as it is.
/// Thread-safe; its lock is never held while waiting for a disk.
/// </summary>
internal sealed class ReplicaRepair(Partition partition, ReplicationContext context)
{
    private readonly Lock _gate = new();
    private volatile PartitionRegistration? _state;

    /// <summary>A broker whose log was read from an offset on, and found intact.</summary>
    private (int Broker, long From, long SharedEnd)? _source;

    /// <summary>Whether the latest search in this leader epoch has found no source.</summary>
    private volatile bool _lacksSource;
    private volatile bool _followsFromDamage;

    /// <summary>Whether the replica must not lead even if it is elected, because its followers would cut their logs.</summary>
    public bool MustNotLead => IsWronglyInSync || IsRefilling;

    public bool IsOutOfSync => _state?.Isr.Contains(context.BrokerId) == false;

    public bool IsNeeded => partition.Log.Damage.From is not null || IsRefilling || IsWronglyInSync;

    public bool MustWithdraw
    {
        get
        {
            lock (_gate)
            {
                return IsRefilling || IsWronglyInSync || (MayRepair && HasSourceInSync);
            }
        }
    }

    /// <summary>
    /// Whether the follower hides its records from the damage on, so that it may cut them. That can begin only with a leader
    /// epoch, because a leader counts the records of which it has heard.
    /// </summary>
    public bool FollowsFromDamage => _followsFromDamage;

    /// <summary>The partition's state if the repair waits for <see cref="OnSearched"/>, otherwise null.</summary>
    public PartitionRegistration? AwaitsSourceIn
    {
        get
        {
            lock (_gate)
            {
                return MayRepair && !HasSourceInSync ? _state : null;
            }
        }
    }

    private bool MayRepair => _followsFromDamage || _state?.Leader == context.BrokerId;

    private bool HasSourceInSync =>
        _source is { } source && source.From <= partition.Log.Damage.From && _state!.Isr.Contains(source.Broker);

    private bool IsWronglyInSync => partition.Log.Damage.IsWronglyInSync;

    private bool IsRefilling => partition.Log.Damage.Owed is not null;

    /// <summary>Called before the first role if the start has found records missing.</summary>
    public void OnLoss()
    {
        partition.Log.NoteLost(true);
        partition.Log.Damage.IsWronglyInSync = true;
    }

    /// <summary>Called by the metadata publisher before each change of the role or the ISR.</summary>
    public void OnAssigned(PartitionRegistration state)
    {
        lock (_gate)
        {
            bool isNewEpoch = state.LeaderEpoch != _state?.LeaderEpoch;
            if (_source is { } source && !state.Isr.Contains(source.Broker) && (isNewEpoch || HasSourceInSync))
            {
                _source = null;
            }

            _state = state;
            partition.Log.Damage.IsWronglyInSync &= state.Isr.Contains(context.BrokerId) && state.Isr.Length > 1;
            if (isNewEpoch)
            {
                _lacksSource = false;
                _followsFromDamage = partition.Log.Damage.From is not null && state.Leader >= 0 && state.Leader != context.BrokerId
                    && (HasSourceInSync || IsWronglyInSync || !state.Isr.Contains(context.BrokerId));
            }

            if (!IsElectable(state))
            {
                partition.Log.Damage.Owed = null;
            }
        }

        if (IsNeeded)
        {
            context.OnDamaged(partition);
        }
    }

    /// <summary>Takes the broker that has the records from an offset on intact, or null if none has.</summary>
    public void OnSearched(int leaderEpoch, long from, int? source, long sharedEnd = 0)
    {
        lock (_gate)
        {
            if (_state?.LeaderEpoch == leaderEpoch)
            {
                _source = source is { } broker ? (broker, from, sharedEnd) : null;
                _lacksSource = source is null;
                _followsFromDamage &= source is not null;
            }
        }
    }

    /// <summary>
    /// Whether a read has to wait, because it would skip a hole that another replica may fill. A follower would copy the
    /// hole, and could then lead with it.
    /// </summary>
    public bool Withholds(long offset) =>
        partition.Log.Damage.MaySkipHole(offset) && MayRepair && !_lacksSource && _state is { Replicas.Length: > 1 };

    /// <summary>Makes a leader check records that could not be read, or that a follower keeps asking for.</summary>
    public void Verify(long offset, int bytes)
    {
        if (partition.Role is { IsLeader: true } role)
        {
            partition.Log.Damage.Verify(offset, bytes, role.LeaderEpoch, () => context.OnDamaged(partition));
        }
    }

    /// <summary>Called by the fetcher when the leader of an epoch responds. Returns None once the damage is cut, or stays.</summary>
    public ErrorCode CutDamage(int leaderEpoch)
    {
        var log = partition.Log;
        if (log.Damage.From is not { } from || !_followsFromDamage)
        {
            lock (_gate)
            {
                // The leader is about to hear of all records.
                _followsFromDamage &= _state?.LeaderEpoch != leaderEpoch;
            }

            return ErrorCode.None;
        }

        if (AwaitsSourceIn is not null)
        {
            return ErrorCode.ReplicaNotAvailable;
        }

        var error = log.Salvage.KeepDamaged(from, leaderEpoch, SharedEnd(leaderEpoch));
        if (error != ErrorCode.None)
        {
            return error;
        }

        if (!TryBeginRefill(leaderEpoch))
        {
            return ErrorCode.ReplicaNotAvailable;
        }

        // The note makes the next start unclean, so a restart ends the eligibility instead of the withdrawal.
        error = log.NoteLost(true);
        error = error != ErrorCode.None ? error : partition.AsFollower.Truncate(from, leaderEpoch);
        if (error == ErrorCode.None)
        {
            log.Damage.Forget();
            lock (_gate)
            {
                _source = null;

                // A hole that it copies from now on has to wait for another leader epoch.
                _followsFromDamage = false;
            }
        }

        return error;
    }

    /// <summary>Called by the fetcher after each response that it has applied.</summary>
    public void OnCopied(long leaderHighWatermark)
    {
        var log = partition.Log;
        if (log.Damage.Owed is { } owed && log.LogEndOffset >= Math.Max(owed, leaderHighWatermark))
        {
            log.Damage.Owed = null;
        }
    }

    /// <summary>A leader may have appended since the search. If it has handed over, the ISR has those that were committed.</summary>
    private long SharedEnd(int leaderEpoch)
    {
        lock (_gate)
        {
            long end = _source?.SharedEnd ?? 0;
            return end > 0 && partition.Log.HandoverEpoch == leaderEpoch ? long.MaxValue : end;
        }
    }

    private bool TryBeginRefill(int leaderEpoch)
    {
        lock (_gate)
        {
            if (_state is not { } state || state.LeaderEpoch != leaderEpoch || state.Isr.Contains(context.BrokerId) || !HasSourceInSync
                || (IsElectable(state) && state.DirectoryOf(context.BrokerId) != KafkaUuid.LostDirectory))
            {
                return false;
            }

            var damage = partition.Log.Damage;
            damage.Owed = IsElectable(state) ? Math.Max(damage.Owed ?? 0, partition.HighWatermark) : null;
            return true;
        }
    }

    private bool IsElectable(PartitionRegistration state) =>
        state.Isr.Contains(context.BrokerId) || state.EligibleLeaderReplicas.Contains(context.BrokerId);
}
