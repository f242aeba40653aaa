using System.Buffers;
using System.Numerics;

namespace Barnabas.Memory;

/// <summary>
/// The runtime's shared pool, with limits. By itself it keeps an array of each size for every thread, and dozens for every
/// core, which would fill a small heap. Arrays that are returned here must be rented here. Thread-safe.
/// </summary>
internal static class SharedArrays
{
    private const int MaxUncounted = 32 * 1024;

    /// <summary>Returns an array of at least this length, with arbitrary content.</summary>
    public static byte[] Rent(int length) => length <= MaxUncounted ? ArrayPool<byte>.Shared.Rent(length) : Large.Take(length);

    /// <summary>Returns an array to the pool, or leaves it to the garbage collector.</summary>
    public static void Return(byte[] array)
    {
        if (array.Length > 0 && (array.Length <= MaxUncounted || Large.TryKeep(array.Length)))
        {
            ArrayPool<byte>.Shared.Return(array);
        }
    }

    private static class Large
    {
        private static readonly long MaxLength = Math.Clamp(MemoryBudget.HeapOfProcess / 512, 2 << 20, 32 << 20);
        private static readonly long MaxIdleBytesOfSize = MemoryBudget.HeapOfProcess / 64;

        /// <summary>By power of two. Too high after the pool has trimmed itself, until as many have been rented again.</summary>
        private static readonly int[] Idle = new int[32];

        public static byte[] Take(int length)
        {
            if (length > MaxLength)
            {
                // The pool would round it up to a power of two, and never get it back. The margin is for the fields after a large value.
                return LargeArrays.Allocate(length <= Array.MaxLength - MaxUncounted ? length + MaxUncounted : length);
            }

            ref int idle = ref IdleOf(length);
            if (Interlocked.Decrement(ref idle) < 0)
            {
                Interlocked.Increment(ref idle);
            }

            return LargeArrays.Allocate(length, static length => ArrayPool<byte>.Shared.Rent(length));
        }

        public static bool TryKeep(int length)
        {
            ref int idle = ref IdleOf(length);
            if (length > MaxLength || (long)Volatile.Read(ref idle) * length >= MaxIdleBytesOfSize)
            {
                return false;
            }

            Interlocked.Increment(ref idle);
            return true;
        }

        private static ref int IdleOf(int length) => ref Idle[BitOperations.Log2((uint)length - 1)];
    }
}
