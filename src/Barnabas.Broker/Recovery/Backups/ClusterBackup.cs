using Barnabas.Storage.Configuration;

namespace Barnabas.Broker.Backups;

/// <summary>The cluster's metadata, by default without any secrets. Immutable.</summary>
internal sealed record ClusterBackup : BackupDocument
{
    public required string ClusterId { get; init; }

    /// <summary>Tells which of two with one epoch is the later.</summary>
    public long MetadataOffset { get; init; }

    public required IReadOnlyDictionary<string, short> Features { get; init; }

    public required IReadOnlyList<int> Brokers { get; init; }

    public required long NextProducerId { get; init; }

    public required IReadOnlyList<SavedTopic> Topics { get; init; }

    /// <summary>False for releases up to 0.9.0, which save no <see cref="SavedTopic.Origin"/>.</summary>
    public bool HasOrigins { get; init; }

    /// <summary>The dynamic defaults of all brokers.</summary>
    public required IReadOnlyDictionary<string, string> BrokerSettings { get; init; }

    /// <summary>What topics inherit on the writer. It may come from a configuration file, which is lost with its machine.</summary>
    public SavedRetention? DefaultRetention { get; init; }

    public required IReadOnlyList<SavedSettings> GroupSettings { get; init; }

    public required IReadOnlyList<SavedSettings> ClientMetrics { get; init; }

    public required IReadOnlyList<SavedAcl> Acls { get; init; }

    public required IReadOnlyList<SavedQuota> Quotas { get; init; }

    /// <summary>Null unless the operator has chosen to save them.</summary>
    public IReadOnlyList<SavedCredential>? Credentials { get; init; }

    /// <summary>The writer's <see cref="ScramLogins.RequiredBy"/>, for controllers, which do not know the brokers' listeners.</summary>
    public IReadOnlyList<string>? RequiredMechanisms { get; init; }

    /// <summary>Names what was left out, in words for the operator.</summary>
    public required IReadOnlyList<string> Omitted { get; init; }
}

/// <summary>A negative limit is none. The limits apply only if the cleanup policy <paramref name="Deletes"/>.</summary>
internal sealed record SavedRetention(long Ms, long Bytes, bool Deletes)
{
    /// <summary>Null in a backup of 0.10.0 or earlier, like the following members.</summary>
    public bool? Compacts { get; init; }

    public long? CompactionLagMs { get; init; }

    public long? TombstonesMs { get; init; }

    public bool? KeepsLateRecords { get; init; }

    public static SavedRetention Of(LogConfig log) =>
        new(log.RetentionMs, log.RetentionBytes, log.CleanupPolicy.HasFlag(CleanupPolicy.Delete))
        {
            Compacts = log.IsCompacted,
            CompactionLagMs = log.MinCompactionLagMs,
            TombstonesMs = log.DeleteRetentionMs,
            KeepsLateRecords = log.KeepsLateRecords,
        };
}

internal sealed record SavedTopic(
    string Name, Guid Id, IReadOnlyDictionary<string, string> Settings, IReadOnlyList<SavedPartition> Partitions)
{
    /// <summary>The mark with which a restore has filled the topic, or null.</summary>
    public string? Origin { get; init; }
}

internal sealed record SavedPartition(IReadOnlyList<int> Replicas, int LeaderEpoch);

/// <summary>A SCRAM verifier, from which the password can only be guessed.</summary>
internal sealed record SavedCredential(string Name, sbyte Mechanism, byte[] Salt, byte[] StoredKey, byte[] ServerKey, int Iterations);

internal sealed record SavedSettings(string Name, IReadOnlyDictionary<string, string> Values);

/// <summary>The numbers are those of the protocol.</summary>
internal sealed record SavedAcl(
    Guid Id, sbyte ResourceType, string ResourceName, sbyte PatternType,
    string Principal, string Host, sbyte Operation, sbyte PermissionType);

internal sealed record SavedQuota(IReadOnlyList<SavedQuotaEntity> Entity, IReadOnlyDictionary<string, double> Values);

/// <summary>Without a name it is the default for its type.</summary>
internal sealed record SavedQuotaEntity(string Type, string? Name = null);
