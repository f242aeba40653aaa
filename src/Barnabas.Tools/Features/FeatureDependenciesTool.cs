using System.CommandLine;
using Barnabas.Metadata.Features;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Features;

/// <summary>
/// <c>feature-dependencies</c> of <c>kafka-features</c> and <c>kafka-storage</c>: shows what a feature level depends on. Needs no broker.
/// </summary>
internal sealed class FeatureDependenciesTool : Tool
{
    public FeatureDependenciesTool() => Feature.Aliases.Add("-f");

    internal override string Name => "feature-dependencies";

    internal override string Summary => "Shows the dependencies of a feature level.";

    internal override string[] Examples => ["--feature eligible.leader.replicas.version=1"];

    internal override IEnumerable<Option> Options => [Feature];

    private Option<string[]> Feature { get; } = Flags.Texts("--feature", "feature=level", "The feature and its level; may be given several times.");

    internal override Task<int> RunAsync(Invocation run)
    {
        if (!run.Has(Feature))
        {
            throw new UsageException("--feature is missing: it names a feature and its level, for example --feature group.version=1.");
        }

        (string Feature, short Level)[] asked = [.. run.All(Feature).Select(FeatureLevels.Parse)];
        foreach (var (feature, level) in asked)
        {
            RequireKnown(feature, level);
        }

        var listing = new Listing("Dependencies", "Feature", "Level", "Required Feature", "Required Level");
        foreach (var (feature, level) in asked)
        {
            short required = SupportedFeatures.RequiredMetadataVersion(feature, level);
            listing.Add(feature, (int)level, required == 0 ? null : FeatureName.MetadataVersion, required == 0 ? null : (int)required);
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var (feature, level) in asked)
            {
                string named = feature == FeatureName.MetadataVersion ? $"{feature}={level} ({FeatureLevels.Text(feature, level)})" : $"{feature}={level}";
                short required = SupportedFeatures.RequiredMetadataVersion(feature, level);
                writer.WriteDocument(required == 0
                    ? $"{named} has no dependencies."
                    : $"{named} requires:\n    {FeatureName.MetadataVersion}={required} ({FeatureLevels.Text(FeatureName.MetadataVersion, required)})");
            }
        });
        return Task.FromResult(0);
    }

    private static void RequireKnown(string feature, short level)
    {
        if (!SupportedFeatures.All.TryGetValue(feature, out var range))
        {
            throw new ToolException($"Unknown feature: {feature}");
        }

        if (!range.Contains(level))
        {
            throw new ToolException($"Unknown level {level} of {feature}: the supported levels are {range}.");
        }
    }
}
