using Barnabas.Memory;

namespace Barnabas.Broker.Fetching;

public sealed partial class FetchSessionCache
{
    /// <summary>Creates a cache that only its slots limit.</summary>
    public FetchSessionCache(int slots, TimeProvider time, Random random)
        : this(slots, MemoryBudget.Unlimited(), time, random)
    {
    }
}
