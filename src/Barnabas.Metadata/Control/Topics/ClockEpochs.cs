using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Keeps a leader epoch from meaning two histories in the remote store. A cluster that is put back from a copy of its disks
/// would count through the same epochs again, and only the clock is not put back with it. So the epoch of a partition that
/// starts from its disks jumps to the time. Pure.
/// </summary>
internal static class ClockEpochs
{
    /// <summary>The beginning of 2025.</summary>
    private const long OriginMs = 1_735_689_600_000;

    /// <summary>The year 2056. A clock beyond it is wrong, and must not use up the epochs.</summary>
    private const int MaxEpoch = 1_000_000_000;

    public static int At(long nowMs) => (nowMs - OriginMs) / 1000 is > 0 and < MaxEpoch and long seconds ? (int)seconds : 0;

    public static bool ApplyTo(MetadataImage image) =>
        image.Topics.Find(TopicName.RemoteLogMetadata) is not null && !image.Features.UsesZooKeeper;

    /// <summary>
    /// Returns the jumps for the partitions of a restarted broker. A running leader has kept its partition's history, so
    /// its epoch stays. A jump needs a whole partition record, because a change record can only add one.
    /// </summary>
    public static IEnumerable<VersionedRecord> Jumps(MetadataImage image, int brokerId, Func<int, bool> isRunning, long nowMs)
    {
        int epoch = At(nowMs);
        MetadataVersion version = image.Features.MetadataVersion;
        foreach (TopicImage topic in image.Topics.ById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal))
        {
            foreach ((int index, PartitionRegistration partition) in topic.Partitions.Index())
            {
                if (partition.LeaderEpoch < epoch && partition.Replicas.Contains(brokerId) && !isRunning(partition.Leader))
                {
                    var raised = partition with { LeaderEpoch = epoch, PartitionEpoch = partition.PartitionEpoch + 1 };
                    yield return new VersionedRecord(raised.ToRecord(topic.Id, index, version), version.PartitionRecordVersion);
                }
            }
        }
    }
}
