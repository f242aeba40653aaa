using Barnabas.Broker.Partitions;
using Barnabas.Storage;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>Even an unclean leader keeps the uploaded records that its broker knew of, unless the store made it wait too long.</summary>
internal sealed class UploadedRecordsCheck(Partition partition, PartitionHistory history, WallClock clock)
{
    private const long MaxWaitMs = 25_000;

    private RemoteSegment? _known;
    private long _knownAtMs;

    public string? Run(PartitionLog log)
    {
        PartitionRole role = partition.Role;
        if (role is { IsLeader: false, AwaitsStore: false })
        {
            _known = log.Tiering.Remote?.Finished.Max;
            _knownAtMs = clock.LatestMs;
        }

        history.LatestLedEpoch = Math.Max(history.LatestLedEpoch, role.IsLeader ? role.LeaderEpoch : -1);

        // A frozen process may learn of its election after a later leader has committed and uploaded more.
        if (!role.IsLeader || role.LeaderEpoch < history.LatestLedEpoch || _known is not { } segment)
        {
            return null;
        }

        _known = null;
        bool isBehind = segment.EndOffset >= role.EpochStart && log.Epochs.EpochOf(role.EpochStart - 1) == segment.LastEpoch;
        return isBehind && log.Tiering.Remote?.Finished.Contains(segment) == true && clock.LatestMs - _knownAtMs < MaxWaitMs
            ? $"leads from offset {role.EpochStart}, but the store continues its log up to {segment.EndOffset}"
            : null;
    }
}
