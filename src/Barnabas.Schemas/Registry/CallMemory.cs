using Barnabas.Memory;

namespace Barnabas.Schemas.Registry;

/// <summary>What one call reserves from its user's share, until its response is handed over. Used by one decision at a time.</summary>
internal sealed class CallMemory(MemoryBudget budget, string owner) : IDisposable
{
    /// <summary>A call may take this much without a reservation, so that look-ups work even if the budget is used up.</summary>
    private const int FreeBytes = 16 << 10;

    private readonly MemoryLease _lease = budget.Open(owner, MemoryUse.Http);
    private long _kept;
    private long _temporary;

    /// <summary>Reserves memory that stays in use until the decision is made.</summary>
    public void Keep(long bytes) => Reserve(_kept + bytes, _temporary);

    /// <summary>Reserves memory for one step, such as parsing a schema. Later steps use it again.</summary>
    public void Borrow(long bytes) => Reserve(_kept, Math.Max(_temporary, bytes));

    /// <summary>Ends a decision, and holds only the bytes of its result.</summary>
    public void Settle(long bytes)
    {
        _kept = 0;
        _temporary = 0;
        _lease.ForceResize(bytes > FreeBytes ? bytes : 0);
    }

    public void Dispose() => _lease.Dispose();

    private void Reserve(long kept, long temporary)
    {
        long total = kept + temporary;
        if (total > budget.MaxShare(_lease.Use))
        {
            throw new RegistryException(RegistryErrorCode.TooLarge, budget.Refusal(owner, _lease.Use, total));
        }

        if (total > Math.Max(FreeBytes, _lease.Bytes))
        {
            _lease.Grow(total - _lease.Bytes);
        }

        _kept = kept;
        _temporary = temporary;
    }
}
