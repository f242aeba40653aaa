using System.Collections.Immutable;
using Barnabas.Metadata.Features;

namespace Barnabas.Metadata.Images;

/// <summary>Finalized feature levels. Immutable.</summary>
/// <param name="Levels">Levels by feature name, including metadata.version once a record has set it. Features at level 0 are left out.</param>
/// <param name="ZkMigrationState">
/// The migration state in the log of a cluster that came from ZooKeeper, kept so that snapshots do not lose it.
/// </param>
internal sealed record FeaturesImage(ImmutableSortedDictionary<string, short> Levels, sbyte ZkMigrationState)
{
    public static FeaturesImage Empty { get; } = new(ImmutableSortedDictionary.Create<string, short>(StringComparer.Ordinal), 0);

    /// <summary>The finalized metadata.version, or the oldest supported one if none is recorded.</summary>
    public MetadataVersion MetadataVersion => Levels.TryGetValue(FeatureName.MetadataVersion, out short level)
        ? MetadataVersion.FromLevel(level)
        : MetadataVersion.Minimum;

    public bool IsElrEnabled => LevelOf(FeatureName.EligibleLeaderReplicasVersion) > 0;

    internal MigrationState Migration => (MigrationState)ZkMigrationState;

    /// <summary>Whether the metadata has to fit into znodes, and brokers may be in ZooKeeper mode.</summary>
    internal bool UsesZooKeeper => Migration is MigrationState.ZooKeeper or MigrationState.DualWrite or MigrationState.Waiting;

    public short LevelOf(string feature) => Levels.GetValueOrDefault(feature);
}
