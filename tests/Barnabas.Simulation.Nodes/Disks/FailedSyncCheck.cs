namespace Barnabas.Simulation.Nodes.Disks;

/// <summary>Checks that a process gives up a directory in which a sync has failed: its replicas there go offline, or it stops.</summary>
internal static class FailedSyncCheck
{
    /// <summary>Leaves time for the slowest sync, which may be queued before the reaction.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    public static void Begin(Process process, IReadOnlyList<string> topics, string directory, string path, Action passed) => process.In(Limit, () =>
    {
        if (process.Broker is not { } broker)
        {
            Begin(process, topics, directory, path, passed);
            return;
        }

        var online = from topic in topics
                     from partition in broker.Partitions.FindTopic(topic, Guid.Empty)?.Hosted ?? []
                     where !partition.Log.IsFailed && DiskFaults.Covers(directory, partition.Log.DirectoryPath)
                     select partition;
        if (online.FirstOrDefault() is { } served)
        {
            process.World.Fail($"{process.Name} still serves {served.Id}, although {path} could not be synced.");
        }

        passed();
    });
}
