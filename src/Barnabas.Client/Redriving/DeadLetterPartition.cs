namespace Barnabas.Client.Redriving;

/// <summary>A partition of a dead-letter topic, as one redrive has found it.</summary>
/// <param name="First">Its first offset.</param>
/// <param name="End">Its last stable offset.</param>
/// <param name="Progress">What has been put back.</param>
/// <param name="IsOffline">Its leader cannot be reached, so both offsets are 0.</param>
internal sealed record DeadLetterPartition(long First, long End, RedriveProgress Progress, bool IsOffline)
{
    public int Index => Progress.Partition.Partition;

    /// <summary>The number of offsets that wait; null if that is unknown.</summary>
    public long? Waiting => IsOffline ? null : Progress.CountWaiting(First, End);
}
