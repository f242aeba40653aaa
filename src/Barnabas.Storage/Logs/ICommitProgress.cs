namespace Barnabas.Storage.Logs;

/// <summary>What a log on a full disk needs from its replica, so that freeing space does not wait for a commit.</summary>
internal interface ICommitProgress
{
    /// <summary>Whether the high watermark cannot move until some replica catches up. Takes no lock.</summary>
    bool IsStalled { get; }

    /// <summary>Called when the log start has passed the high watermark. No lock is held.</summary>
    void OnUncommittedDeleted();
}
