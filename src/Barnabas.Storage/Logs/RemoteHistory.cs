using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Context;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Connects a log to the catalog of its remote segments. If the log has lost the epochs below its first segment, as with a damaged checkpoint, it takes them
/// from those segments again. Thread-safe.
/// </summary>
internal sealed class RemoteHistory(LogState state, LogFlusher flusher)
{
    /// <summary>The last search for lost epochs, which is not repeated before the catalog or the log has changed. Guarded by the append lock.</summary>
    private volatile Tuple<RemoteLog, long>? _searched;

    /// <inheritdoc cref="LogTiering.Remote"/>
    public RemoteLog? Remote => state.Config.Tiering is not null && state.Identity.TopicId is var topicId && topicId != Guid.Empty
        ? state.Context.RemoteCatalog?.Find(topicId, state.TopicPartition.Partition)
        : null;

    /// <summary>
    /// Whether remote copies could undo a compaction, if the topic were tiered again. Only a log that has been tiered waits
    /// for the catalog to load. Called under the append lock.
    /// </summary>
    public bool AwaitsCompactionMark => state.Context.RemoteCatalog is { } catalog
        && (catalog.Find(state.Identity.TopicId, state.TopicPartition.Partition) is { } remote
            ? remote.Unmarked is not null
            : state.Notes.Start is not null);

    /// <summary>The history as it is now.</summary>
    public EpochHistory Known
    {
        get
        {
            // Take the end first, because an append publishes its epoch before its end.
            long end = state.LogEndOffset;
            return new EpochHistory(state.Epochs.Entries, end);
        }
    }

    /// <summary>Takes the append lock only if epochs are missing, and must not be called under it.</summary>
    public void Regain()
    {
        long knownFrom = Known.Start;
        if (knownFrom <= state.LogStartOffset || Remote is not { } remote
            || (_searched is { } searched && ReferenceEquals(searched.Item1, remote) && searched.Item2 == knownFrom))
        {
            return;
        }

        lock (state.AppendLock)
        {
            if (!TryRegain(remote))
            {
                return;
            }
        }

        flusher.Post();
    }

    /// <summary>Returns the segment with the records just below a history. After an unclean election, there may be segments of other histories.</summary>
    private static RemoteSegment? SegmentBefore(EpochHistory history, RemoteLog remote)
    {
        long start = history.Start;
        int firstEpoch = history.Epochs is [var first, ..] ? first.Epoch : int.MaxValue;
        return remote.Containing(start - 1)
            .Where(segment => EpochsBelow(segment, start) is [.., var last] && last.Epoch <= firstEpoch)
            .OrderByDescending(segment => history.AgreedEnd(segment) > start || EpochsBelow(segment, start)[^1].Epoch == firstEpoch)
            .ThenByDescending(segment => segment.EndOffset + 1 == start)
            .ThenByDescending(static segment => segment.EventTimestampMs)
            .FirstOrDefault();
    }

    private static EpochEntry[] EpochsBelow(RemoteSegment segment, long offset) => [.. segment.Epochs.Where(entry => entry.StartOffset < offset)];

    private bool TryRegain(RemoteLog remote)
    {
        long knownFrom = Known.Start;
        while (Known.Start > state.LogStartOffset && Known.Start <= state.LocalStart && SegmentBefore(Known, remote) is { } segment
            && state.Epochs.TryPrepend(EpochsBelow(segment, Known.Start)))
        {
            state.Epochs.TruncateFromStart(state.LogStartOffset);
        }

        _searched = Known.Start > state.LogStartOffset ? Tuple.Create(remote, Known.Start) : null;
        if (Known.Start == knownFrom)
        {
            return false;
        }

        flusher.OnEpochsRegained();
        state.Context.Report(new LogEvent.RegainedEpochs(state.TopicPartition, Known.Start, knownFrom));
        return true;
    }
}
