using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Maintenance;

/// <summary>The steps of the storage loop that depend on where the node's metadata comes from.</summary>
/// <param name="ReserveSpace">Runs first, so that the metadata log gets free space before any replica does.</param>
/// <param name="CheckElections">Receives the replicas on failed disks.</param>
/// <param name="ReleaseHolds">Notices that the operator has deleted a copy of the metadata.</param>
internal sealed record ModeChecks(Action ReserveSpace, Action<Partition[]> CheckElections, Action ReleaseHolds)
{
    public static ModeChecks None { get; } = new(static () => { }, static _ => { }, static () => { });
}
