using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Context;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Takes a replica that has damaged or lost records out of service, and back. It gives way to another in-sync replica, cuts
/// the damage off when the controller cannot elect it any more, and stays withdrawn while the metadata credits it with
/// records that it has yet to copy. Thread-safe; its lock is never held while waiting for a disk.
/// </summary>
internal sealed class ReplicaRepair(Partition partition, ReplicationContext context)
{
    private readonly Lock _gate = new();
    private PartitionRegistration? _state;

    /// <summary>Whether the start found records missing, and the ISR has listed this replica beside another ever since.</summary>
    private volatile bool _isWronglyInSync;

    /// <summary>Whether the replica must not lead even if it is elected, because its followers would cut their logs.</summary>
    public bool MustNotLead => _isWronglyInSync || IsRefilling;

    public bool IsNeeded => partition.Log.Damage.From is not null || IsRefilling || _isWronglyInSync;

    public bool MustWithdraw
    {
        get
        {
            lock (_gate)
            {
                return IsRefilling || (IsNeeded && _state is { } state && HasOtherInSync(state));
            }
        }
    }

    private bool IsRefilling => partition.Log.Damage.Owed is not null;

    /// <summary>Called before the first role if the start has found records missing.</summary>
    public void OnLoss()
    {
        partition.Log.NoteLost(true);
        _isWronglyInSync = true;
    }

    /// <summary>Called by the metadata publisher before each change of the role or the ISR.</summary>
    public void OnAssigned(PartitionRegistration state)
    {
        lock (_gate)
        {
            _state = state;
            _isWronglyInSync &= state.Isr.Contains(context.BrokerId) && HasOtherInSync(state);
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

    /// <summary>Makes a leader check records that could not be read, or that a follower keeps asking for.</summary>
    public void Verify(long offset, int bytes)
    {
        if (partition.Role is { IsLeader: true } role)
        {
            partition.Log.Damage.Verify(offset, bytes, role.LeaderEpoch, () => context.OnDamaged(partition));
        }
    }

    /// <summary>Called by the fetcher when the leader of an epoch responds. Returns None once the log has no damage.</summary>
    public ErrorCode CutDamage(int leaderEpoch)
    {
        var log = partition.Log;
        if (log.Damage.From is not { } from)
        {
            return ErrorCode.None;
        }

        var error = log.Salvage.Keep(from, leaderEpoch, SalvageReason.Damaged);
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
        error = error != ErrorCode.None ? error : partition.TruncateAsFollower(from, leaderEpoch);
        if (error == ErrorCode.None)
        {
            log.Damage.Forget();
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

    private bool TryBeginRefill(int leaderEpoch)
    {
        lock (_gate)
        {
            if (_state is not { } state || state.LeaderEpoch != leaderEpoch || state.Isr.Contains(context.BrokerId)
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

    private bool HasOtherInSync(PartitionRegistration state) => state.Isr.Length > (state.Isr.Contains(context.BrokerId) ? 1 : 0);
}
