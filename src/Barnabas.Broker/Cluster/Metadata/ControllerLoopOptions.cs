using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Messages;
using Barnabas.Threading;

namespace Barnabas.Broker.Metadata;

/// <summary>Settings of the <see cref="ControllerLoop"/>, with Kafka's names if it has them. Immutable.</summary>
internal sealed record ControllerLoopOptions
{
    /// <summary>The first records of a new cluster, which formatting has stored.</summary>
    public required IReadOnlyList<VersionedRecord> Bootstrap { get; init; }

    /// <summary>The registration that this controller sends at each start (KIP-919); null for none.</summary>
    public ControllerRegistrationRequest? Registration { get; init; }

    /// <summary>metadata.log.max.record.bytes.between.snapshots</summary>
    public long MaxBytesBetweenSnapshots { get; init; } = 20 * 1024 * 1024;

    /// <summary>metadata.log.max.snapshot.interval.ms; 0 for no limit.</summary>
    public long MaxSnapshotIntervalMs { get; init; } = 3600_000;

    /// <summary>How often broker sessions, snapshots and retention are checked, in milliseconds.</summary>
    public int TickIntervalMs { get; init; } = 1000;

    /// <summary>If this returns a message for the committed metadata, the node fails with it instead of becoming active.</summary>
    internal Func<MetadataImage, string?>? WhyNotActive { get; init; }

    /// <summary>Hands the quorum's leadership to another voter, without waiting.</summary>
    internal Action? Resign { get; init; }

    /// <summary>The lock of the <see cref="QuorumLoop"/>, which a <see cref="GatedLogger"/> shares.</summary>
    internal Lock QuorumGate { get; init; } = new();

    /// <summary>Runs the loop.</summary>
    internal Threads Threads { get; init; } = Threads.System;
}
