using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Features;

/// <summary><c>kafka-features describe</c>.</summary>
internal sealed class DescribeFeaturesTool(FeaturesTool features) : Tool
{
    internal override string Name => "describe";

    internal override string Summary => "Shows the levels that a broker supports, and those in effect.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092"];

    internal override IEnumerable<Option> Options => [NodeId];

    private Option<int?> NodeId { get; } = Flags.Number("--node-id", "id", "The node whose supported levels are shown (default: any).");

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await features.OpenAdminAsync(run).ConfigureAwait(false);
        var described = await admin.DescribeFeaturesAsync(new DescribeFeaturesOptions { NodeId = run.Get(NodeId) }, run.Cancellation).ConfigureAwait(false);
        var listing = new Listing("Features", "Feature", "Supported Min Version", "Supported Max Version", "Finalized Version Level", "Epoch");
        foreach (var (feature, range) in described.Supported.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            short level = described.Finalized.TryGetValue(feature, out var finalized) ? finalized.Highest : (short)0;
            listing.Add(feature, FeatureLevels.Text(feature, range.Lowest), FeatureLevels.Text(feature, range.Highest), FeatureLevels.Text(feature, level), described.FinalizedEpoch);
        }

        run.Results.Show(listing, writer =>
        {
            string epoch = described.FinalizedEpoch?.ToString(CultureInfo.InvariantCulture) ?? "-";
            foreach (object?[] row in listing.Rows)
            {
                writer.WriteLine($"Feature: {row[0],-40}  SupportedMinVersion: {row[1],-15}  SupportedMaxVersion: {row[2],-15}  FinalizedVersionLevel: {row[3],-15}  Epoch: {epoch}");
            }
        });
        return 0;
    }
}
