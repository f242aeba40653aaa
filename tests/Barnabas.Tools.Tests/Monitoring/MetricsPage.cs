using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Barnabas.Monitoring;

namespace Barnabas.Tools.Tests.Monitoring;

/// <summary>Writes the tables of the metrics' reference. Instruments do not declare their labels, so that column is kept as it is. Stateless.</summary>
internal static class MetricsPage
{
    public const string Path = "docs/reference/metrics.md";

    /// <summary>A metric belongs to the first section whose pattern is in its name.</summary>
    private static readonly (string Name, string Pattern)[] Sections =
    [
        ("tiering", "_remote|_backup"),
        ("traffic", "brokertopicmetrics|requestmetrics"),
        ("queues", "_share"),
        ("groups", "consumergroup|_groups|_mirror_"),
        ("transactions", "transaction|txn|producerid"),
        ("replicas", "replicamanager|kafka_cluster_|_log_"),
        ("topics", "kafka_broker|kafka_topic"),
        ("controller", "kafka_controller|raftmetrics"),
        ("registry", "_schemas_"),
        ("clients", "_client_metrics"),
        ("others", ""),
    ];

    public static GeneratedPage Of(IEnumerable<Instrument> exported)
    {
        var page = new GeneratedPage(Path);
        ILookup<string, string> rows = exported
            .DistinctBy(ExportedMetrics.PrometheusNameOf)
            .OrderBy(ExportedMetrics.PrometheusNameOf, StringComparer.Ordinal)
            .ToLookup(SectionOf, instrument => Row(page, instrument));
        foreach (var (section, _) in Sections)
        {
            page.Replace(section, ["| metric | labels | meaning |", "|---|---|---|", .. rows[section]]);
        }

        return page;
    }

    private static string SectionOf(Instrument instrument) =>
        Sections.First(section => Regex.IsMatch(ExportedMetrics.PrometheusNameOf(instrument), section.Pattern)).Name;

    private static string Row(GeneratedPage page, Instrument instrument)
    {
        string name = $"`{ExportedMetrics.PrometheusNameOf(instrument)}`";

        // The runtime's descriptions may change with any patch of .NET.
        string? meaning = instrument.Meter.Name == ExportedMetrics.RuntimeMeter ? page.WrittenCell(name, 2) : instrument.Description;
        Assert.False(string.IsNullOrEmpty(meaning), $"{name} has no description.");
        string kind = instrument is Histogram<double> or Histogram<long> ? " A histogram." : "";
        return $"| {name} | {page.WrittenCell(name, 1)} | {meaning}{kind} |";
    }
}
