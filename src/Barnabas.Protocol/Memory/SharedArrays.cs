using System.Buffers;

namespace Barnabas.Memory;

/// <summary>The shared pool keeps an array of each size for every thread, so large ones would fill a small heap.</summary>
internal static class SharedArrays
{
    private const int AlwaysKept = 2 << 20;
    private static readonly long MaxKept = Math.Clamp(MemoryBudget.HeapOfProcess / 512, AlwaysKept, 32 << 20);

    /// <summary>Returns an array to the shared pool, or leaves it to the garbage collector.</summary>
    public static void Return(byte[] array)
    {
        if (array.Length > 0 && (array.Length <= AlwaysKept || array.Length <= MaxKept))
        {
            ArrayPool<byte>.Shared.Return(array);
        }
    }
}
