using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Storage.Disk;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sharing;

/// <summary>What all share sessions and share partitions of a broker have in common. Thread-safe.</summary>
/// <remarks><c>Calls</c> owns the calls to the store. They end with the store, so that acknowledgements in flight are still answered.</remarks>
internal sealed record SharingContext(
    PartitionTable Partitions,
    IShareStateStore Store,
    IDeadLetterWriter DeadLetters,
    Func<MetadataImage> Image,
    BrokerConfiguration Configuration,
    NodeTasks Calls,
    DiskThreads Disk,
    ILogger Logger)
{
    public Threads Threads => Calls.Threads;

    public TimeProvider Time => Calls.Time;

    public ShareMetrics Metrics { get; } = new();

    public required MemoryBudget Memory { get; init; }

    public required GiveUps GiveUps { get; init; }

    public OnceAMinute LoadWarnings { get; } = new(Calls.Time);

    /// <summary>Returns a group's current settings, which are the known ones unless its configuration has changed.</summary>
    public ShareGroupSettings SettingsOf(string groupId, ShareGroupSettings? known)
    {
        var values = ShareGroupSettings.ValuesOf(groupId, Image());
        return known?.IsOf(values) == true ? known : new(values, Configuration);
    }
}
