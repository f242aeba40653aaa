namespace Barnabas.Coordination.Runtime;

/// <summary>The partition that holds a shard's records, from its leader's point of view. Thread-safe.</summary>
internal interface ICoordinatorLog
{
    /// <summary>The partition's name in log messages, for example <c>__consumer_offsets-7</c>.</summary>
    string Name { get; }

    long StartOffset { get; }

    long EndOffset { get; }

    /// <summary>The high watermark.</summary>
    long CommittedOffset { get; }

    /// <summary>
    /// Appends one batch as leader of an epoch, and writes offset and epoch into it in place. Failures are returned as error codes, such as
    /// <c>NOT_LEADER_OR_FOLLOWER</c> if the epoch is no longer the leader's.
    /// </summary>
    CoordinatorAppend Append(Memory<byte> batch, int leaderEpoch);

    /// <summary>
    /// Like <see cref="Append"/>, for the marker of a transaction that has ended its producer's epoch: it must not end the next one, which a late repetition would.
    /// </summary>
    CoordinatorAppend AppendEpochEnd(Memory<byte> marker, int leaderEpoch) => Append(marker, leaderEpoch);

    /// <summary>Whether the next append is likely to wait for the disk, so that it belongs on a thread that has no connections to serve.</summary>
    bool MayWaitForDisk => false;

    /// <summary>The size of the largest batch that can be appended now (<c>max.message.bytes</c>).</summary>
    int MaxBatchBytes => int.MaxValue;

    /// <summary>Reads whole batches from an offset on: about <paramref name="maxBytes"/>, but at least one batch.</summary>
    CoordinatorRead Read(long offset, int maxBytes);

    /// <summary>
    /// Calls <paramref name="moved"/> after each change of <see cref="CommittedOffset"/>, on the thread that made the change, until the result is
    /// disposed.
    /// </summary>
    IDisposable OnCommitted(Action moved);
}
