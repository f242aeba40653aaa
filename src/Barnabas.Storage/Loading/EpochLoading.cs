using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Context;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>Reads the leader epochs of a log that is being loaded, and makes them agree with its batches. Stateless.</summary>
internal static class EpochLoading
{
    /// <summary>Reads the checkpoint. A damaged one counts as empty, and <see cref="FitToLog"/> rebuilds it.</summary>
    public static void Read(LeaderEpochCache epochs, PartitionLogOptions options)
    {
        try
        {
            epochs.Load();
        }
        catch (InvalidDataException exception)
        {
            StorageLog.CorruptCheckpoint(options.Context.Logger, LeaderEpochCache.FileName, exception.Message);
        }
    }

    /// <summary>
    /// Limits the epochs to the offsets of the log, and repairs them if the batches disagree. Earlier releases could write a wrong checkpoint, even before a
    /// clean shutdown, and a replica that trusted it would let others keep records that were never committed.
    /// </summary>
    /// <returns>Whether the epochs were repaired, and so should be saved.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public static bool FitToLog(LeaderEpochCache epochs, PartitionLogOptions options, SegmentSet segments, long start, long localStart, long end)
    {
        epochs.TruncateFromEnd(end);
        epochs.TruncateFromStart(start);
        if (localStart >= end || (options.CheckedEpochs is { } known && known == epochs.Fingerprint(end)))
        {
            return false;
        }

        // No batch here can confirm the epochs of remote segments. Apache Kafka deletes those segments if it does not find their epochs.
        ReadOnlySpan<EpochEntry> remote = epochs.Below(localStart);
        epochs.TruncateFromStart(localStart);
        bool isRepaired = FitToBatches(epochs, options, segments, localStart, end);
        return !epochs.TryPrepend(remote) || isRepaired;
    }

    private static bool FitToBatches(LeaderEpochCache epochs, PartitionLogOptions options, SegmentSet segments, long start, long end)
    {
        IReadOnlyList<EpochEntry> claimed = epochs.Entries;
        List<EpochEntry> correct = new EpochCheck(segments, start).Correct(claimed, end);
        foreach (LogSegment segment in segments.All[..^1])
        {
            segment.CloseUnused();
        }

        if (correct.SequenceEqual(claimed))
        {
            return false;
        }

        // Epochs that are missing only at the front are normal: the log start offset is saved less often than they are, and in the metadata log never.
        epochs.Replace(correct);
        epochs.TruncateFromStart(claimed.Count == 0 ? end : claimed[0].StartOffset);
        if (claimed.Count > 0 && !epochs.Entries.SequenceEqual(claimed))
        {
            StorageLog.RepairedEpochs(options.Context.Logger, options.TopicPartition.ToString(), Describe(claimed.Except(correct)), Describe(correct.Except(claimed)));
        }

        epochs.Replace(correct);
        return true;
    }

    private static string Describe(IEnumerable<EpochEntry> entries) =>
        string.Join(", ", entries.Select(static entry => $"epoch {entry.Epoch} from offset {entry.StartOffset}").DefaultIfEmpty("none"));
}
