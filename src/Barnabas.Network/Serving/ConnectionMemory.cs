using System.Net;
using Barnabas.Memory;
using Barnabas.Network.Security;
using Barnabas.Protocol.Apis;

namespace Barnabas.Network.Serving;

/// <summary>
/// A connection's access to the memory budget. Its requests share a small allowance that is not counted, so heartbeats and
/// other small requests never wait for the budget, and never take its lock. Thread-safe.
/// </summary>
internal sealed class ConnectionMemory(MemoryBudget budget, ConnectionContext connection)
{
    public const int Allowance = 8 * 1024;

    /// <summary>A larger heartbeat does more than keep a member alive.</summary>
    private const int MaxHeartbeatBytes = 256 * 1024;

    private long _allowanceUsed;
    private volatile Identity? _identity;

    public MemoryBudget Budget => budget;

    public bool IsOfFollower => connection.IsOfFollower == true;

    public string Owner
    {
        get
        {
            if (IsOfFollower)
            {
                return MemoryOwners.Followers;
            }

            KafkaPrincipal principal = connection.Principal;
            if (_identity is not { } known || !ReferenceEquals(known.Principal, principal))
            {
                IPAddress? address = (connection.RemoteEndPoint as IPEndPoint)?.Address;
                known = new Identity(principal, MemoryOwners.Of(principal.ToString(), address));
                _identity = known;
            }

            return known.Owner;
        }
    }

    /// <summary>Returns null if there is no memory to spare, which is neither a refusal nor a shortage.</summary>
    public MemoryLease? TryReserveSendBuffers(int bytes)
    {
        if (!budget.HasRoom(Owner, MemoryUse.SendBuffers, bytes))
        {
            return null;
        }

        MemoryLease lease = budget.Open(Owner, MemoryUse.SendBuffers);
        lease.ForceGrow(bytes);
        return lease;
    }

    public bool TryTakeAllowance(long bytes)
    {
        if (bytes > Allowance)
        {
            return false;
        }

        if (Interlocked.Add(ref _allowanceUsed, bytes) <= Allowance || bytes <= 0)
        {
            return true;
        }

        ReturnAllowance(bytes);
        return false;
    }

    public void ReturnAllowance(long bytes) => Interlocked.Add(ref _allowanceUsed, -bytes);

    /// <summary>
    /// The use under which a request may draw on the reserve, or null. It is not authorized yet, but a client that only
    /// claims to be a node gets no more than its own share there too.
    /// </summary>
    public MemoryUse? ReserveFor(ApiKey? key, long bytes) => key switch
    {
        ApiKey.Fetch or ApiKey.OffsetForLeaderEpoch when connection.IsOfFollower != false => MemoryUse.Cluster,
        ApiKey.Vote or ApiKey.BeginQuorumEpoch or ApiKey.EndQuorumEpoch or ApiKey.FetchSnapshot or ApiKey.UpdateRaftVoter
            or ApiKey.BrokerRegistration or ApiKey.ControllerRegistration or ApiKey.BrokerHeartbeat or ApiKey.AlterPartition
            or ApiKey.AssignReplicasToDirs or ApiKey.LeaderAndIsr or ApiKey.UpdateMetadata or ApiKey.StopReplica
            or ApiKey.ControlledShutdown or ApiKey.WriteTxnMarkers => MemoryUse.Cluster,
        ApiKey.Heartbeat or ApiKey.ConsumerGroupHeartbeat or ApiKey.ShareGroupHeartbeat or ApiKey.StreamsGroupHeartbeat
            when bytes <= MaxHeartbeatBytes => MemoryUse.Heartbeats,
        _ => null,
    };

    private sealed record Identity(KafkaPrincipal Principal, string Owner);
}
