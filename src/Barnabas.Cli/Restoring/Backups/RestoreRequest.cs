using Barnabas.Broker.Configuration;
using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>What the operator asks for.</summary>
/// <param name="Node">The node that the command runs for.</param>
/// <param name="ClusterId">The new cluster's id. A dry run needs none.</param>
internal sealed record RestoreRequest(BrokerConfiguration Node, string? ClusterId)
{
    /// <summary>The backup; null for that of the store's owner.</summary>
    public Guid? From { get; init; }

    public IReadOnlyList<int>? Brokers { get; init; }

    /// <summary>The number of a restore point, or <see cref="ChosenPoint.Latest"/>; null for the newest consistent one.</summary>
    public string? Point { get; init; }

    /// <summary>Selects the newest consistent point at or before this time.</summary>
    public long? AtMs { get; init; }

    /// <summary>For a rehearsal, the store with the backup, which is only read. The node's own store is then a new one.</summary>
    public RemoteSegments? Original { get; init; }

    /// <summary>The mechanism of each SCRAM user that the operator adds; null if the request restores no node.</summary>
    public IReadOnlyList<sbyte>? AddedMechanisms { get; init; }

    /// <summary>Whether this node writes the new cluster's first metadata, and so the added users.</summary>
    public bool WritesMetadata { get; init; }

    /// <summary>Beside a running cluster, segments that are uploaded after this time do not show that the point is behind.</summary>
    public long? UploadedByMs { get; init; }

    /// <summary>Whether to take the newest consistent point however much the store has beyond it.</summary>
    public bool AcceptsOldPoint { get; init; }

    /// <summary>Whether to go on although packs are missing.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>Whether to go on although a quota makes the topic's producers wait for long.</summary>
    public bool AcceptsThrottling { get; init; }

    public bool IsForced { get; init; }

    public bool IsDryRun { get; init; }
}
