namespace Barnabas.Raft;

/// <summary>
/// The metadata log, a snapshot or the quorum state is damaged or cannot be written. The node must stop, because its responses could be wrong.
/// </summary>
internal sealed class RaftStorageException : Exception
{
    public RaftStorageException(string message)
        : base(message)
    {
    }

    public RaftStorageException(string message, Exception cause)
        : base(message, cause)
    {
    }

    /// <summary>Whether an append was refused because the disk is full or has failed, and not because of the records.</summary>
    internal bool IsDiskFailure { get; init; }

    /// <summary>Whether the node sets its metadata log aside as it stops, so that the next start succeeds.</summary>
    internal bool MayStartAgain { get; init; }
}
