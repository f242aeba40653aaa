using System.Buffers;
using Barnabas.Protocol.Errors;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Lets a backup copy a log as it was at one moment. While the log is held, compaction replaces no record by a later one, no
/// further tombstone or marker expires, and later records stay on the disk although they are tiered. Thread-safe.
/// </summary>
internal sealed class LogHold(LogState state)
{
    private const long MinOverdueMs = 3_600_000;

    private long _limit = long.MaxValue;
    private volatile Beginning? _began;

    /// <summary>Neither compaction nor local retention passes this offset.</summary>
    public long Limit => Volatile.Read(ref _limit);

    /// <summary>Only tombstones and markers whose delete horizon is before this time may expire.</summary>
    public long ExpiryLimitMs => _began?.TimeMs ?? long.MaxValue;

    /// <summary>Only those below this offset may expire, because the copy cannot read what they cancel.</summary>
    public long CleanEnd => _began?.CleanedUpTo ?? long.MaxValue;

    /// <summary>Whether the hold has lasted for <c>delete.retention.ms</c>, and for an hour. Its owner must then release it.</summary>
    public bool IsOverdue => _began is { } began && state.Context.Now - began.TimeMs > Math.Max(state.Config.DeleteRetentionMs, MinOverdueMs);

    /// <summary>
    /// Holds the log at its last stable offset, because a restore may abort the transactions that are open. A further call
    /// moves only the <see cref="Limit"/>.
    /// </summary>
    public void Take()
    {
        _began ??= new Beginning(state.Context.Now, state.CleanedUpTo);

        // First, so that no compaction can begin with a later stable offset.
        Interlocked.Exchange(ref _limit, 0);
        Volatile.Write(ref _limit, state.LastStableOffset);
    }

    public void Release()
    {
        _began = null;
        Volatile.Write(ref _limit, long.MaxValue);
    }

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

    private sealed record Beginning(long TimeMs, long CleanedUpTo);
}
