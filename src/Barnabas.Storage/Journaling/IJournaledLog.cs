namespace Barnabas.Storage.Journaling;

/// <summary>What a <see cref="Journal"/> needs from a log.</summary>
internal interface IJournaledLog
{
    /// <summary>Ends the sharing of the queued flush, because later callers may have later records.</summary>
    void BeginFlush(SharedFlush flush);

    /// <summary>
    /// Adds the bytes that are neither durable nor in a running round to a round for a file. Returns null if the log needs
    /// its own syncs, or would hold up the round.
    /// </summary>
    JournalCopy? CopyTo(JournalRound round, JournalFile file);

    /// <summary>
    /// Called when the round is durable. Returns false if the log has been cut or has failed meanwhile, if the bytes
    /// before the copy have not become durable, or if the log would hold up the round.
    /// </summary>
    bool TryAdvance(JournalCopy copy);

    /// <summary>Completes a flush without the journal, on another thread.</summary>
    void FlushAlone(SharedFlush flush);

    /// <summary>Makes the log's entries unnecessary. Returns false if that has to be tried again.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    bool TrySyncSegments();

    /// <summary>Called when a file that had entries of this log is empty for good.</summary>
    void OnEntriesDropped();
}
