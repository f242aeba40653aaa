namespace Barnabas.Storage.Configuration;

/// <summary>The settings of a tiered topic, with the values that refer to other settings resolved. Immutable.</summary>
internal sealed record TieringConfig
{
    /// <summary><c>local.retention.ms</c>; -1 for no limit.</summary>
    public long LocalRetentionMs { get; init; } = -1;

    /// <summary><c>local.retention.bytes</c>; -1 for no limit.</summary>
    public long LocalRetentionBytes { get; init; } = -1;

    /// <summary><c>remote.log.copy.disable</c></summary>
    public bool IsCopyDisabled { get; init; }

    /// <summary><c>remote.copy.lag.ms</c>; -1 for the local retention.</summary>
    public long CopyLagMs { get; init; }

    /// <summary><c>remote.copy.lag.bytes</c>; -1 for the local retention.</summary>
    public long CopyLagBytes { get; init; } = -1;
}
