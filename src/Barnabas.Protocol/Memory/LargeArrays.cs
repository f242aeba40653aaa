namespace Barnabas.Memory;

/// <summary>
/// The garbage collector keeps freed regions for reuse, and they count towards the heap's limit. So an array that fits into
/// none of them can fail although half the heap is free. Only an aggressive collection releases them at once. Stateless.
/// </summary>
internal static class LargeArrays
{
    /// <summary>Returns an array with arbitrary content.</summary>
    public static byte[] Allocate(int length) => Allocate(length, static length => GC.AllocateUninitializedArray<byte>(length));

    public static byte[] Allocate(int length, Func<int, byte[]> allocate)
    {
        try
        {
            return allocate(length);
        }
        catch (OutOfMemoryException)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            return allocate(length);
        }
    }
}
