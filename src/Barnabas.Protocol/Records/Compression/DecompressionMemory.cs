using Barnabas.Memory;
using Barnabas.Protocol.Errors;

namespace Barnabas.Protocol.Records;

/// <summary>Reserves memory for decompressed records. A refusal is the error of one batch, not of its request. Stateless.</summary>
internal static class DecompressionMemory
{
    /// <summary>The error if there is no room now. Every client retries it.</summary>
    public const ErrorCode Busy = ErrorCode.RequestTimedOut;

    /// <summary>The records, their new form, and that form compressed.</summary>
    private const int Copies = 3;
    private const int FirstAttemptBytes = 512 * 1024;

    /// <summary>The decompressed size of the largest batch that may be compacted or recompressed: an eighth of the heap.</summary>
    public static int MaxRewrittenBytes(this MemoryBudget memory) => (int)Math.Min(memory.Limit / 4, int.MaxValue);

    /// <summary>The same for formats v0 and v1, whose size is not known in advance, so that their buffers grow by doubling.</summary>
    public static int MaxConvertedBytes(this MemoryBudget memory) => memory.MaxRewrittenBytes() / 2;

    /// <summary>A thread may hold a batch of this decompressed size without a reservation.</summary>
    public static int MaxOrdinaryBytes(this MemoryBudget memory) => (int)Math.Min(memory.Limit / 128, 16 << 20);

    /// <summary>Like <see cref="Rewrite"/>, for a conversion from or to formats v0 and v1.</summary>
    public static T Convert<T>(this MemoryBudget memory, string owner, int inputBytes, int maxBytes, Func<int, T> work) =>
        memory.Rewrite(owner, inputBytes, Math.Min(maxBytes, memory.MaxConvertedBytes()), work);

    /// <summary>
    /// Runs work that holds a whole batch, and passes it the limit of the decompressed size. That size is not known in
    /// advance, so the work is repeated with a larger reservation if it reaches the limit. If the batch is large or there
    /// is no room, the thread waits for its turn instead.
    /// </summary>
    /// <exception cref="InvalidRecordsException">The work failed, or the batch is too large.</exception>
    public static T Rewrite<T>(this MemoryBudget memory, string owner, int inputBytes, int maxBytes, Func<int, T> work)
    {
        long maxReserved = Math.Min(maxBytes, 4L * memory.MaxOrdinaryBytes());
        for (long limit = Math.Max(FirstAttemptBytes, 4L * inputBytes); limit <= maxReserved; limit *= 4)
        {
            if (!memory.HasRoom(owner, MemoryUse.Decompression, limit * Copies))
            {
                break;
            }

            using MemoryLease lease = memory.Open(owner, MemoryUse.Decompression);
            lease.ForceGrow(limit * Copies);
            try
            {
                return work((int)limit);
            }
            catch (DecompressionLimitException)
            {
                // The next attempt has a larger limit.
            }
        }

        int ceiling = Math.Min(maxBytes, memory.MaxRewrittenBytes());
        try
        {
            lock (memory.LargeBatchTurn)
            {
                return work(ceiling);
            }
        }
        catch (DecompressionLimitException) when (ceiling >= memory.MaxConvertedBytes())
        {
            throw TooLargeToRewrite(ceiling);
        }
    }

    public static InvalidRecordsException TooLargeToRewrite(int limit) => new(
        $"The records take more than {limit} bytes decompressed, which is all that the node's memory budget allows for "
            + "compacting or converting a batch. Send smaller batches, or give the node more memory.",
        ErrorCode.MessageTooLarge);

    /// <exception cref="InvalidRecordsException">There is no room.</exception>
    public static void ResizeForRecords(this MemoryBudget memory, MemoryLease lease, long total)
    {
        if (!lease.TryResize(total))
        {
            ErrorCode error = total > memory.MaxShare(lease.Use) ? ErrorCode.MessageTooLarge : Busy;
            throw new InvalidRecordsException(memory.Refusal(lease.Owner, lease.Use, total), error);
        }
    }
}
