using Barnabas.Memory;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>Decompresses a stored batch, whose size is not known beforehand, within the memory budget. Stateless.</summary>
internal static class Unpacking
{
    private const int FirstLimit = 256 * 1024;
    private const int Growth = 8;

    /// <summary>Calls <paramref name="read"/> with growing limits, and reserves twice each: a buffer grows by doubling.</summary>
    /// <exception cref="DecompressionLimitException">The batch is larger than <paramref name="maxBytes"/>.</exception>
    /// <exception cref="MemoryLimitException">There is no room now.</exception>
    public static void Run(MemoryLease memory, int storedBytes, int maxBytes, Action<int> read)
    {
        for (long wanted = Math.Max(FirstLimit, 4L * storedBytes); ; wanted *= Growth)
        {
            int limit = (int)Math.Min(wanted, maxBytes);
            memory.Grow(2L * limit);
            try
            {
                read(limit);
                return;
            }
            catch (DecompressionLimitException) when (limit < maxBytes)
            {
                continue;
            }
            finally
            {
                memory.Shrink(2L * limit);
            }
        }
    }
}
