using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Tools.Features;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary>The feature levels that a new cluster starts with: those of a release, except where others were requested by name. Immutable.</summary>
internal sealed class InitialFeatures
{
    private readonly SortedDictionary<string, short> _levels;

    /// <param name="release">The release, or null for the default.</param>
    /// <param name="asked">The requested levels as <c>feature=level</c>.</param>
    /// <param name="isDynamic">Whether the quorum keeps its voters in its log (KIP-853).</param>
    /// <exception cref="ToolException">A level does not exist, or the levels are incompatible.</exception>
    public InitialFeatures(string? release, IEnumerable<string> asked, bool isDynamic)
    {
        Dictionary<string, short> named = new(StringComparer.Ordinal);
        foreach (string text in asked)
        {
            var (feature, level) = FeatureLevels.Parse(text);
            named[feature] = level;
        }

        Version = VersionOf(release, named);
        named.Remove(FeatureName.MetadataVersion);
        _levels = new(ReleaseFeatures.LevelsAt(Version).ToDictionary(), StringComparer.Ordinal);
        if (named.Remove(FeatureName.KRaftVersion, out short quorum))
        {
            CheckQuorum(quorum, isDynamic);
        }

        foreach (var (feature, level) in named)
        {
            Check(feature, level);
            _levels[feature] = level;
        }

        // The quorum's own feature is recorded in its log, not in the metadata.
        _levels.Remove(FeatureName.KRaftVersion);
    }

    public MetadataVersion Version { get; }

    public IReadOnlyList<VersionedRecord> Records =>
    [
        Level(FeatureName.MetadataVersion, Version.Level),
        .. _levels.Where(static feature => feature.Value > 0).Select(static feature => Level(feature.Key, feature.Value)),
    ];

    private static VersionedRecord Level(string name, short level) => new(new FeatureLevelRecord { Name = name, FeatureLevel = level }, 0);

    private static MetadataVersion VersionOf(string? release, Dictionary<string, short> named)
    {
        if (!named.TryGetValue(FeatureName.MetadataVersion, out short level))
        {
            return release is null ? FeatureLevels.OfNewClusters : FeatureLevels.Release(release);
        }

        if (release is not null)
        {
            throw new ToolException("Use --release-version instead of --feature metadata.version=X to avoid ambiguity.");
        }

        return SupportedFeatures.All[FeatureName.MetadataVersion].Contains(level)
            ? MetadataVersion.FromLevel(level)
            : throw new ToolException($"No MetadataVersion with feature level {level}. Valid feature levels are from {MetadataVersion.Minimum.Level} to {MetadataVersion.Latest.Level}.");
    }

    private static void CheckQuorum(short level, bool isDynamic)
    {
        if (!SupportedFeatures.All[FeatureName.KRaftVersion].Contains(level))
        {
            throw new ToolException($"No feature:{FeatureName.KRaftVersion} with feature level {level}");
        }

        const string dynamic = "controller.quorum.voters is empty and one of the flags --standalone, --initial-controllers, or --no-initial-controllers is used";
        if (level == 0 && isDynamic)
        {
            throw new ToolException($"Cannot set kraft.version to {level} if {dynamic}. For dynamic controllers support, try removing the --feature flag for kraft.version.");
        }

        if (level > 0 && !isDynamic)
        {
            throw new ToolException(
                $"Cannot set kraft.version to {level} unless {dynamic}. For dynamic controllers support, try using one of --standalone, --initial-controllers, or --no-initial-controllers and removing controller.quorum.voters.");
        }
    }

    private void Check(string feature, short level)
    {
        if (!_levels.ContainsKey(feature))
        {
            throw new ToolException($"Unsupported feature: {feature}. Supported features are: {string.Join(", ", _levels.Keys)}");
        }

        if (!SupportedFeatures.All[feature].Contains(level))
        {
            throw new ToolException($"No feature:{feature} with feature level {level}");
        }

        short required = SupportedFeatures.RequiredMetadataVersion(feature, level);
        if (required > Version.Level)
        {
            throw new ToolException($"{feature} could not be set to {level} because it depends on metadata.version level {required}");
        }
    }
}
