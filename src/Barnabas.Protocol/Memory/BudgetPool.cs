namespace Barnabas.Memory;

/// <summary>A part of the <see cref="MemoryBudget"/>. Only stored state borrows: see <see cref="MemoryShares.LimitFor"/>.</summary>
internal enum BudgetPool
{
    /// <summary>Memory that is returned when a request ends, so it is worth waiting for.</summary>
    Work,

    /// <summary>Memory that outlives requests.</summary>
    State,

    /// <summary>Memory for the traffic that keeps the cluster and its groups together.</summary>
    Reserve,
}
