namespace Barnabas.Broker.Partitions;

/// <summary>What to read from a partition.</summary>
/// <param name="From">The offset that the first batch contains or follows.</param>
/// <param name="UpTo">The first offset that the reader may not see.</param>
/// <param name="MaxBytes">The size at which the records are cut off.</param>
/// <param name="AtLeastOneBatch">Whether the first batch is complete even if it is larger.</param>
/// <param name="WantsAborted">Whether the reader will ask for the aborted transactions among the records.</param>
internal readonly record struct ReadBounds(long From, long UpTo, int MaxBytes, bool AtLeastOneBatch, bool WantsAborted)
{
    /// <inheritdoc cref="Storage.Tiering.Reading.RemoteRead.MemoryOwner"/>
    public string? MemoryOwner { get; init; }

    /// <summary>Whether the request waits for the remote records of another partition already.</summary>
    public bool AwaitsOtherLoad { get; init; }
}
