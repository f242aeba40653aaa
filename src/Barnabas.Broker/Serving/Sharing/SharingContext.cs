using Barnabas.Broker.Configuration;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Disk;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sharing;

/// <summary>What all share sessions and share partitions of a broker have in common. Thread-safe.</summary>
internal sealed record SharingContext(
    PartitionTable Partitions,
    IShareStateStore Store,
    IDeadLetterWriter DeadLetters,
    Func<MetadataImage> Image,
    BrokerConfiguration Configuration,
    Threads Threads,
    DiskThreads Disk,
    TimeProvider Time,
    ILogger Logger)
{
    public ShareMetrics Metrics { get; } = new();

    public DroppedRecords Dropped { get; } = new(Image, Logger);

    /// <summary>Returns a group's current settings, which are the known ones unless its configuration has changed.</summary>
    public ShareGroupSettings SettingsOf(string groupId, ShareGroupSettings? known)
    {
        var values = ShareGroupSettings.ValuesOf(groupId, Image());
        return known?.IsOf(values) == true ? known : new(values, Configuration);
    }
}
