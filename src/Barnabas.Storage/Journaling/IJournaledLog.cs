using Barnabas.Protocol.Errors;

namespace Barnabas.Storage.Journaling;

/// <summary>What a <see cref="Journal"/> needs from a log.</summary>
internal interface IJournaledLog
{
    /// <summary>The last period in which <see cref="JournalDemand"/> has counted this log.</summary>
    long CountedIn { get; set; }

    /// <summary>Ends the sharing of the queued flush, because later callers may have later records.</summary>
    void BeginFlush(TaskCompletionSource<ErrorCode> flush);

    /// <summary>Adds the bytes that are not durable yet to a round. Returns where they end, or null if the log needs its own syncs.</summary>
    JournalMark? CopyTo(JournalRound round);

    /// <summary>Called when the round is durable. Returns false if the log has been cut or has failed meanwhile.</summary>
    bool TryAdvanceTo(JournalMark mark);

    /// <summary>Completes a flush without the journal, on another thread.</summary>
    void FlushAlone(TaskCompletionSource<ErrorCode> flush);

    /// <summary>Makes the log's entries unnecessary. Returns false if that has to be tried again.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    bool TrySyncSegments();
}
