using Barnabas.Metadata.Status;
using Barnabas.Operations.Surveys;

namespace Barnabas.WebConsole.Cluster;

/// <summary>A broker on the cluster page, with its counts of replicas and of partitions that it leads.</summary>
internal sealed record BrokerRow(
    int Id, BrokerState State, string? Address = null, string? Rack = null, int Replicas = 0, int Leaders = 0, BrokerFacts.LogDirectory[]? Directories = null)
{
    /// <summary>Null unless the broker reports its release.</summary>
    public string? Version { get; init; }

    /// <summary>Empty unless the broker reports its flushes.</summary>
    public DiskRow[] Disks { get; init; } = [];

    /// <summary>The latest flushes in a directory. A time is null if there was nothing to time.</summary>
    internal sealed record DiskRow(string Path, double SyncsPerSecond, double? SyncMs, double? WaitMs);
}
