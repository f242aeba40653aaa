using System.CommandLine;
using System.Globalization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Measuring;

/// <summary><c>kafka-consumer-perf-test</c>: measures how fast a group with one member reads.</summary>
internal sealed class ConsumerPerfTool : ReadingPerfTool
{
    private const int GroupNames = 100_000;

    internal override string Name => "consumer-perf-test";

    internal override string Summary => "Measures how fast records can be read.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic load --num-records 1000000",
        "--bootstrap-server localhost:9092 --topic load --num-records 1000000 --show-detailed-stats --reporting-interval 1000",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Topic, Include, NumRecords, Messages, Group, FromLatest, TimeoutMs, FetchSize, SocketBuffer, ShowDetailedStats, ReportingInterval, HideHeader, DateFormat,
        .. Connection.All, CommandProperties, PrintMetrics, OldConfig,
    ];

    private Option<string?> Include { get; } = Flags.Text("--include", "regex", "The topics to read, as a regular expression that matches the whole name.");

    private Option<string?> Group { get; } = Flags.Text("--group", "group", "Reads as a member of this group (default: a new group for this run).");

    private Option<bool> FromLatest { get; } = Flags.Switch("--from-latest", "Starts at the end instead of the beginning if the group has no committed offset.");

    private Option<int?> FetchSize { get; } = Flags.Number("--fetch-size", "bytes", "max.partition.fetch.bytes (default: 1048576).");

    private Option<bool> ShowDetailedStats { get; } = Flags.Switch("--show-detailed-stats", "Prints a line for each interval, instead of one at the end.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.RequireOneOf(Topic, Include);
        var plan = PlanOf(run, run.Get(Include) is { } include ? TopicSelection.Expression(Include.Name, include) : null, run.Has(ShowDetailedStats));
        var options = await Connection.ConsumerOptionsAsync(Properties(run), run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return await new ConsumerPerfRun(run, plan).RunAsync(options, run.Has(PrintMetrics)).ConfigureAwait(false);
    }

    private Dictionary<string, string> Properties(Invocation run)
    {
        var properties = ClientProperties(run, "perf-consumer-client");
        properties["group.id"] = run.Get(Group) ?? string.Create(CultureInfo.InvariantCulture, $"perf-consumer-{run.Context.Random.Next(GroupNames)}");
        properties["max.partition.fetch.bytes"] = Text(run.Get(FetchSize) ?? 1024 * 1024);
        properties["auto.offset.reset"] = run.Has(FromLatest) ? "latest" : "earliest";
        return properties;
    }
}
