using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Keeps a leader epoch from meaning two histories in the remote store. A cluster that is put back from a copy of its disks
/// would count through the same epochs again, and only the clock is not put back with it. So the epoch of a partition that
/// starts from its disks jumps to the time of the last start. Owned by the controller's loop.
/// </summary>
internal sealed class ClockEpochs
{
    /// <summary>The beginning of 2025.</summary>
    private const long OriginMs = 1_735_689_600_000;

    /// <summary>The year 2056. A clock beyond it is wrong, and must not use up the epochs.</summary>
    private const int MaxEpoch = 1_000_000_000;

    /// <summary>The result of <see cref="MinEpoch"/> for an image to which these epochs apply.</summary>
    public int StartEpoch { get; private set; }

    public static int At(long nowMs) => (nowMs - OriginMs) / 1000 is > 0 and < MaxEpoch and long seconds ? (int)seconds : 0;

    public static bool ApplyTo(MetadataImage image) =>
        image.Topics.Find(TopicName.RemoteLogMetadata) is not null && !image.Features.UsesZooKeeper;

    /// <summary>Called when the controller or a broker has started.</summary>
    public void OnStart(long nowMs) => StartEpoch = At(nowMs);

    /// <summary>The lowest epoch for a leader that starts from its disk.</summary>
    public int MinEpoch(MetadataImage image) => ApplyTo(image) ? StartEpoch : 0;
}
