namespace Barnabas.Memory;

/// <summary>
/// Bytes of a <see cref="MemoryBudget"/> that one owner holds for one use. Grow it before allocating. Disposing returns
/// all bytes, and the lease stays empty from then on. Thread-safe: the budget's lock guards its state.
/// </summary>
internal sealed class MemoryLease(MemoryBudget budget, string owner, MemoryUse use) : IDisposable
{
    public string Owner => owner;

    /// <summary>Set only by the budget.</summary>
    public MemoryUse Use { get; set; } = use;

    /// <summary>Set only by the budget.</summary>
    public long Bytes { get; set; }

    /// <summary>Set only by the budget.</summary>
    public bool IsDisposed { get; set; }

    public bool TryGrow(long bytes) => budget.Change(this, bytes, isTotal: false, isForced: false);

    /// <exception cref="MemoryLimitException">There is no room.</exception>
    public void Grow(long bytes)
    {
        if (!TryGrow(bytes))
        {
            throw new MemoryLimitException(budget.Refusal(owner, Use, bytes));
        }
    }

    /// <summary>Waits for room: see <see cref="MemoryBudget.MaxWait"/>.</summary>
    /// <exception cref="MemoryLimitException">There was no room in time, or there can never be.</exception>
    public Task GrowAsync(long bytes, CancellationToken cancellation) => budget.GrowAsync(this, bytes, cancellation);

    /// <summary>Counts memory that cannot be refused, such as stored data, even beyond the limit.</summary>
    public void ForceGrow(long bytes) => budget.Change(this, bytes, isTotal: false, isForced: true);

    public void Shrink(long bytes) => ForceGrow(-bytes);

    /// <summary>Always succeeds if the lease does not grow.</summary>
    public bool TryResize(long total) => budget.Change(this, total, isTotal: true, isForced: false);

    /// <inheritdoc cref="ForceGrow"/>
    public void ForceResize(long total) => budget.Change(this, total, isTotal: true, isForced: true);

    public void Dispose() => budget.Close(this);
}
