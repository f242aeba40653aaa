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

    /// <summary>The decompressed size of the largest batch that may be rewritten.</summary>
    public static int MaxRewrittenBytes(this MemoryBudget memory) =>
        (int)Math.Min(memory.MaxShare(MemoryUse.Decompression) / (Copies + 1), int.MaxValue);

    /// <summary>
    /// Runs work that holds a whole batch, and passes it the limit of the decompressed size. That size is not known in
    /// advance, so the work is repeated with a larger reservation if it reaches the limit.
    /// </summary>
    /// <exception cref="InvalidRecordsException">The work failed, or there is no room for it.</exception>
    public static T Rewrite<T>(this MemoryBudget memory, string owner, int inputBytes, int maxBytes, Func<int, T> work)
    {
        using MemoryLease lease = memory.Open(owner, MemoryUse.Decompression);
        int ceiling = Math.Min(maxBytes, memory.MaxRewrittenBytes());
        for (long wanted = Math.Max(FirstAttemptBytes, 4L * inputBytes); ; wanted *= 4)
        {
            int limit = (int)Math.Min(wanted, ceiling);
            memory.ResizeForRecords(lease, (long)limit * Copies);
            try
            {
                return work(limit);
            }
            catch (DecompressionLimitException) when (limit < maxBytes)
            {
                if (limit == ceiling)
                {
                    throw TooLargeToRewrite(ceiling);
                }
            }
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
            ErrorCode error = total > (long)memory.MaxRewrittenBytes() * Copies ? ErrorCode.MessageTooLarge : Busy;
            throw new InvalidRecordsException(memory.Refusal(lease.Owner, lease.Use, total), error);
        }
    }
}
