using System.Runtime.CompilerServices;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Producers;

namespace Barnabas.Simulation.Replication;

/// <summary>The <see cref="Mistake"/>s that are inside a log. Each leaves a real log in the state that the mistake would.</summary>
internal static class LogSabotage
{
    /// <summary>
    /// Call it before a follower appends to a log that ends where its own last leader epoch began. If the records continue the epoch before that, the entry of that
    /// epoch goes together with the empty one, and the append adds it again at the end of the log.
    /// </summary>
    public static void MoveEpochStart(PartitionLog log, ReadOnlySpan<byte> records)
    {
        var batches = new RecordBatchEnumerator(records);
        if (batches.MoveNext() && batches.Current.PartitionLeaderEpoch is var epoch && epoch == log.Epochs.EpochOf(log.LogEndOffset - 1))
        {
            log.Epochs.TruncateFromEnd(log.Epochs.Entries.First(entry => entry.Epoch == epoch).StartOffset);
        }
    }

    /// <summary>Call it after a truncation. Replays the producers as that does, but without applying the high watermark to them afterwards.</summary>
    public static void ReopenTransactions(PartitionLog log)
    {
        var state = StateOf(log);
        ProducerRestoration.Restore(state.Producers, state.Snapshots, state.Segments.All, state.LogStartOffset, state.LogEndOffset, state.Context);
        state.PublishFirstUnstableOffset();
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_state")]
    private static extern ref LogState StateOf(PartitionLog log);
}
