using System.Collections.Immutable;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>Changes to feature levels. Owned by whoever owns the <see cref="MetadataDelta"/>.</summary>
internal sealed class FeaturesDelta(FeaturesImage image)
{
    private readonly SortedDictionary<string, short> _changes = new(StringComparer.Ordinal);
    private sbyte _zkMigrationState = image.ZkMigrationState;

    /// <summary>New levels by feature name; 0 if the feature was switched off.</summary>
    public IReadOnlyDictionary<string, short> Changes => _changes;

    internal void Replay(FeatureLevelRecord record)
    {
        if (record.Name == FeatureName.MetadataVersion && !MetadataVersion.IsKnown(record.FeatureLevel))
        {
            throw new MetadataRecordException(
                $"The metadata log has metadata.version {record.FeatureLevel}; this version knows levels up to {MetadataVersion.Latest.Level} ({MetadataVersion.Latest}).");
        }

        _changes[record.Name] = record.FeatureLevel;
    }

    internal void Replay(ZkMigrationStateRecord record) => _zkMigrationState = record.ZkMigrationState;

    internal FeaturesImage Apply()
    {
        ImmutableSortedDictionary<string, short>.Builder levels = image.Levels.ToBuilder();
        foreach ((string name, short level) in _changes)
        {
            if (level == 0)
            {
                levels.Remove(name);
            }
            else
            {
                levels[name] = level;
            }
        }

        return new FeaturesImage(levels.ToImmutable(), _zkMigrationState);
    }
}
