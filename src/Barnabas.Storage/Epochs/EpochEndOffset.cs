namespace Barnabas.Storage.Epochs;

/// <summary>
/// The result of OffsetForLeaderEpoch: the largest epoch at or below the requested one, and the offset after its last record; (-1, -1) if none is known.
/// Immutable.
/// </summary>
internal readonly record struct EpochEndOffset(int Epoch, long EndOffset)
{
    public static EpochEndOffset Undefined { get; } = new(-1, -1);
}
