using System.Buffers;
using Barnabas.Protocol.Errors;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Lets a backup copy a log as it was at one moment. While the log is held, compaction replaces no record by a later one and
/// removes no tombstone or marker, and later records stay on the disk although they are tiered. Thread-safe.
/// </summary>
internal sealed class LogHold(LogState state)
{
    private long _limit = long.MaxValue;

    /// <summary>Neither compaction nor local retention passes this offset.</summary>
    public long Limit => Volatile.Read(ref _limit);

    public bool IsHeld => Limit != long.MaxValue;

    /// <summary>Holds the log at its last stable offset, because a restore may abort the transactions that are open.</summary>
    public void Take()
    {
        // First, so that no compaction can begin with a later stable offset.
        Interlocked.Exchange(ref _limit, 0);
        Volatile.Write(ref _limit, state.LastStableOffset);
    }

    public void Release() => Volatile.Write(ref _limit, long.MaxValue);

    /// <summary>Copies whole batches, also those that DeleteRecords has passed, as long as their segment exists.</summary>
    public (ErrorCode Error, IMemoryOwner<byte>? Memory, int Length) Read(long offset, int maxBytes, long end)
    {
        try
        {
            return LogReader.ReadToMemory(state, offset, maxBytes, minOneMessage: true, end, passesStart: true);
        }
        catch (IOException exception)
        {
            state.Fail(exception);
            return (ErrorCode.KafkaStorageError, null, 0);
        }
    }
}
