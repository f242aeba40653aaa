using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Measuring;

/// <summary><c>kafka-share-consumer-perf-test</c>: measures how fast the members of a share group take and accept records.</summary>
internal sealed class ShareConsumerPerfTool : ReadingPerfTool
{
    internal override string Name => "share-consumer-perf-test";

    internal override string Summary => "Measures how fast a share group can read and accept records.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic load --num-records 1000000",
        "--bootstrap-server localhost:9092 --topic load --num-records 1000000 --threads 4 --show-consumer-stats",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Topic, NumRecords, Messages, Group, Threads, TimeoutMs, FetchSize, SocketBuffer, ShowDetailedStats, ShowConsumerStats, ReportingInterval, HideHeader,
        DateFormat, .. Connection.All, CommandProperties, PrintMetrics, OldConfig,
    ];

    private Option<string?> Group { get; } = Flags.Text("--group", "group", "The share group (default: perf-share-consumer).");

    private Option<int?> Threads { get; } = Flags.Number("--threads", "n", "The number of consumers (default: 1).");

    private Option<int?> FetchSize { get; } = Flags.Number("--fetch-size", "bytes", "fetch.max.bytes (default: 1048576).");

    private Option<bool> ShowDetailedStats { get; } = Flags.Switch("--show-detailed-stats", "Also prints a line for each interval and consumer.");

    private Option<bool> ShowConsumerStats { get; } = Flags.Switch("--show-consumer-stats", "Also prints the totals of each consumer.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.RequireOneOf(Topic);
        var plan = PlanOf(run, null, run.Has(ShowDetailedStats));
        int consumers = run.Get(Threads) ?? 1;
        if (consumers <= 0)
        {
            throw new UsageException("--threads should be greater than zero.");
        }

        var properties = ClientProperties(run, "perf-share-consumer-client");
        properties["group.id"] = run.Get(Group) ?? "perf-share-consumer";
        properties["fetch.max.bytes"] = Text(run.Get(FetchSize) ?? 1024 * 1024);
        var options = await Connection.ShareConsumerOptionsAsync(properties, run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return await new ShareConsumerPerfRun(run, plan).RunAsync(options, consumers, run.Has(ShowConsumerStats), run.Has(PrintMetrics)).ConfigureAwait(false);
    }
}
