using System.Collections.Frozen;

namespace Barnabas.Metadata.Features;

/// <summary>The features that this version of Barnabas supports, with their level ranges and dependencies.</summary>
internal static class SupportedFeatures
{
    /// <summary>The ranges that brokers and controllers of this version register.</summary>
    public static FrozenDictionary<string, VersionRange> All { get; } = new Dictionary<string, VersionRange>
    {
        [FeatureName.MetadataVersion] = new(MetadataVersion.Minimum.Level, MetadataVersion.Latest.Level),
        [FeatureName.KRaftVersion] = new(0, 1),
        [FeatureName.TransactionVersion] = new(0, 2),
        [FeatureName.GroupVersion] = new(0, 1),
        [FeatureName.EligibleLeaderReplicasVersion] = new(0, 1),
        [FeatureName.ShareVersion] = new(0, 2),
        [FeatureName.StreamsVersion] = new(0, 1),
    }.ToFrozenDictionary();

    /// <summary>The levels, besides metadata.version, that a newly formatted cluster gets, in the order in which they are written.</summary>
    public static IReadOnlyList<KeyValuePair<string, short>> Defaults { get; } =
    [
        new(FeatureName.EligibleLeaderReplicasVersion, 1),
        new(FeatureName.GroupVersion, 1),
        new(FeatureName.ShareVersion, 1),
        new(FeatureName.StreamsVersion, 1),
        new(FeatureName.TransactionVersion, 2),
    ];

    /// <summary>The lowest metadata.version that a feature level needs, or 0 if it needs none.</summary>
    public static short RequiredMetadataVersion(string feature, short level) => (feature, level) switch
    {
        (FeatureName.EligibleLeaderReplicasVersion, >= 1) => 23,
        _ => 0,
    };
}
