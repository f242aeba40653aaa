using System.CommandLine;
using Barnabas.Metadata.Features;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Features;

/// <summary>
/// <c>version-mapping</c> of <c>kafka-features</c> and <c>kafka-storage</c>: shows the feature levels of a release. Needs no broker.
/// </summary>
internal sealed class VersionMappingTool : Tool
{
    public VersionMappingTool() => Release.Aliases.Add("-r");

    internal override string Name => "version-mapping";

    internal override string Summary => "Shows the feature levels of a release.";

    internal override string[] Examples => ["--release-version 4.0"];

    internal override IEnumerable<Option> Options => [Release];

    private Option<string?> Release { get; } =
        Flags.Text("--release-version", "release", "The release, for example 4.0 or 4.0-IV3 (default: that of a new cluster).");

    internal override Task<int> RunAsync(Invocation run)
    {
        string name = run.Get(Release) ?? FeatureLevels.OfNewClusters.Name;
        var version = FeatureLevels.Release(name);
        var listing = new Listing($"Features of {name}", "Feature", "Level").Add(FeatureName.MetadataVersion, (int)version.Level);
        foreach (var (feature, level) in ReleaseFeatures.LevelsAt(version))
        {
            listing.Add(feature, (int)level);
        }

        run.Results.Show(listing, writer =>
        {
            foreach (object?[] row in listing.Rows)
            {
                writer.WriteLine($"{row[0]}={row[1]}{((string?)row[0] == FeatureName.MetadataVersion ? $" ({name})" : "")}");
            }
        });
        return Task.FromResult(0);
    }
}
