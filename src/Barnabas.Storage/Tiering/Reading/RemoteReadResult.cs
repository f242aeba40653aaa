namespace Barnabas.Storage.Tiering.Reading;

/// <summary>The result of a read from remote segments. The caller disposes <see cref="Records"/>.</summary>
internal readonly record struct RemoteReadResult
{
    /// <summary>Whole batches of one segment, with checked CRCs. Null if there are none.</summary>
    public RemoteRecords? Records { get; init; }

    /// <summary>
    /// Where the next read starts. It may have advanced without records, over offsets that compaction has emptied.
    /// </summary>
    public long NextOffset { get; init; }

    /// <summary>Whether any of the batches is transactional. If none is, aborted transactions do not concern them.</summary>
    public bool HasTransactions { get; init; }

    /// <summary>There are no records, because the first batch is larger than the limit.</summary>
    public bool FirstEntryIncomplete { get; init; }

    /// <summary>There are no records, because no known segment has <see cref="NextOffset"/>.</summary>
    public bool IsMissing { get; init; }
}
