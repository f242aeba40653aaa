using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Maintenance;

/// <summary>The steps of the storage loop that depend on where the node's metadata comes from.</summary>
/// <param name="ReserveSpace">Runs first, so that the metadata log gets free space before any replica does.</param>
/// <param name="CheckElections">Receives the replicas on failed disks.</param>
internal sealed record ModeChecks(Action ReserveSpace, Action<Partition[]> CheckElections)
{
    public static ModeChecks None { get; } = new(static () => { }, static _ => { });
}
