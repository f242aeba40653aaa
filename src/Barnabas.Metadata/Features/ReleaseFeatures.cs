namespace Barnabas.Metadata.Features;

/// <summary>
/// The feature levels that belong to each metadata.version. A cluster gets them when it is formatted with that version or upgraded to it.
/// </summary>
internal static class ReleaseFeatures
{
    /// <summary>For each feature level, the first metadata.version that has it as its default, in Kafka's order.</summary>
    private static readonly (string Feature, short Level, short MetadataVersion)[] Defaults =
    [
        (FeatureName.KRaftVersion, 1, 21),
        (FeatureName.TransactionVersion, 2, 24),
        (FeatureName.GroupVersion, 1, 22),
        (FeatureName.EligibleLeaderReplicasVersion, 1, 26),
        (FeatureName.ShareVersion, 1, 28),
        (FeatureName.ShareVersion, 2, 31),
        (FeatureName.StreamsVersion, 1, 29),
    ];

    /// <summary>Every feature except metadata.version, with the level that belongs to that version.</summary>
    public static IEnumerable<KeyValuePair<string, short>> LevelsAt(MetadataVersion version) =>
        Defaults.Select(static entry => entry.Feature).Distinct().Select(feature => KeyValuePair.Create(feature, LevelAt(version, feature)));

    internal static short LevelAt(MetadataVersion version, string feature) =>
        Array.FindLast(Defaults, entry => entry.Feature == feature && entry.MetadataVersion <= version.Level).Level;
}
