using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring;

/// <summary>What the commands take from their host. Tests and the simulation replace the clusters, the disk and the time.</summary>
/// <param name="Sync">Makes a new file and its name durable, or throws an <see cref="IOException"/>.</param>
internal sealed record MirrorEnvironment(Action<FileStream> Sync)
{
    public MirrorTiming Timing { get; init; } = new();

    public MirrorClock? Clock { get; init; }

    public IMirrorSource? Source { get; init; }

    public IMirrorDestination? Destination { get; init; }
}
