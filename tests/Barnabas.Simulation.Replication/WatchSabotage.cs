using System.Runtime.CompilerServices;
using Barnabas.Broker.Partitions;

namespace Barnabas.Simulation.Replication;

/// <summary>The <see cref="Mistake"/>s in how fetch sessions watch a partition. Call them after every event.</summary>
internal static class WatchSabotage
{
    /// <summary>Followers no longer hear of appends.</summary>
    public static void Unsubscribe(Partition partition)
    {
        var watchers = partition.WatchersOf(isFollower: true);
        Array.ForEach([.. WatchesOf(watchers)], watchers.Remove);
    }

    /// <summary>A partition that has changed goes on counting as fetched.</summary>
    public static void KeepStanding(Partition partition) =>
        WatchesOf(partition.WatchersOf(isFollower: true)).ForEach(static watch => watch.QuietUntilMs = long.MaxValue / 2);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_watches")]
    private static extern ref List<PartitionWatch> WatchesOf(PartitionWatchers watchers);
}
