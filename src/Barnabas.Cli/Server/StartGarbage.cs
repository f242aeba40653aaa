namespace Barnabas.Cli.Server;

/// <summary>What the start of a large node leaves in the heap: docs/decisions/0003-runtime-settings.md. Stateless.</summary>
internal static class StartGarbage
{
    /// <summary>A start that has allocated less leaves nothing worth a pause.</summary>
    private const int LeastAllocatedBytes = 100 << 20;

    /// <summary>Compacting more could take so long that the other nodes give this one up.</summary>
    private const int MostHeapBytes = 256 << 20;

    /// <summary>Returns the garbage to the system, and makes the rest old. Otherwise the first clients would wait for that.</summary>
    public static void CollectIfLarge()
    {
        if (GC.GetTotalAllocatedBytes() < LeastAllocatedBytes)
        {
            return;
        }

        // Survivors age by only one generation at a time.
        GC.Collect(0);
        if (GC.GetTotalMemory(forceFullCollection: false) < MostHeapBytes)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
    }
}
