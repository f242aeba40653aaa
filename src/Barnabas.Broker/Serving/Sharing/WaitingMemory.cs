using Barnabas.Memory;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Counts the waiting records of one share partition against the memory budget. They belong to the node, because a client
/// whose own share they had filled could open no session to work them off. Guarded by the owner's lock.
/// </summary>
internal sealed class WaitingMemory(MemoryBudget budget) : IDisposable
{
    /// <summary>A range has a node in each of two trees.</summary>
    private const int BytesPerRange = 192;

    /// <summary>Whole steps are reserved, so that most changes, and a few failing records, do not touch the budget.</summary>
    private const int RangesPerStep = 64;

    private readonly MemoryLease _lease = budget.Open(MemoryOwners.Node, MemoryUse.ShareSessions);

    /// <summary>Returns false if the budget has no room for so many ranges.</summary>
    public bool TryCover(int ranges)
    {
        long bytes = (long)(ranges - (ranges % RangesPerStep)) * BytesPerRange;
        return bytes == _lease.Bytes || _lease.TryResize(bytes);
    }

    public void Dispose() => _lease.Dispose();
}
