using Barnabas.Protocol.Errors;
using Barnabas.Storage;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Records stay in a log if their flush fails, as on a full disk. A change of leader must not make them count as stored.
/// </summary>
internal static class Durability
{
    /// <summary>Returns the offset up to which the records are as durable as configured, or committed already.</summary>
    public static long EndOf(Partition partition)
    {
        var log = partition.Log;
        long end = log.LogEndOffset;
        long flushed = log.DurableEnd;
        return end - flushed < log.Config.FlushMessages ? end : Math.Min(end, Math.Max(flushed, partition.HighWatermark));
    }

    /// <summary>Flushes a log in the background, and calls <paramref name="then"/> if that succeeds. Reports its exceptions as failures of the log.</summary>
    public static async Task FlushAsync(PartitionLog log, Action then, Action onFailure)
    {
        try
        {
            if (await log.Flusher.FlushAsync().ConfigureAwait(false) == ErrorCode.None)
            {
                then();
            }
            else
            {
                onFailure();
            }
        }
        catch (Exception failure)
        {
            onFailure();
            log.ReportFailure("Committing the records of an earlier leader", failure);
        }
    }
}
