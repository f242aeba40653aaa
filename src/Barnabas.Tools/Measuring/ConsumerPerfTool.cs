using System.CommandLine;
using System.Globalization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Measuring;

/// <summary><c>kafka-consumer-perf-test</c>: measures how fast a group with one member reads.</summary>
internal sealed class ConsumerPerfTool : Tool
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

    private Connection Connection { get; } = new() { CommandConfig = Flags.Text("--command-config", "file", "A file of consumer properties; --command-property overrides it.") };

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "What is read.");

    private Option<string?> Include { get; } = Flags.Text("--include", "regex", "The topics to read, as a regular expression that matches the whole name.");

    private Option<long?> NumRecords { get; } = Flags.LongNumber("--num-records", "n", "Stops after this many records.");

    private Option<long?> Messages { get; } = Flags.LongNumber("--messages", "n", "Deprecated: --num-records is the newer name.");

    private Option<string?> Group { get; } = Flags.Text("--group", "group", "Reads as a member of this group (default: a new group for this run).");

    private Option<bool> FromLatest { get; } = Flags.Switch("--from-latest", "Starts at the end instead of the beginning if the group has no committed offset.");

    private Option<string?> TimeoutMs { get; } = Flags.TextOrNothing("--timeout", "ms", "Stops if no record arrives for this long (default: 10000).");

    private Option<int?> FetchSize { get; } = Flags.Number("--fetch-size", "bytes", "max.partition.fetch.bytes (default: 1048576).");

    private Option<int?> SocketBuffer { get; } = Flags.Number("--socket-buffer-size", "bytes", "receive.buffer.bytes (default: 2097152).");

    private Option<bool> ShowDetailedStats { get; } = Flags.Switch("--show-detailed-stats", "Prints a line for each interval, instead of one at the end.");

    private Option<long?> ReportingInterval { get; } = Flags.LongNumber("--reporting-interval", "ms", "The length of a reporting interval (default: 5000).");

    private Option<bool> HideHeader { get; } = Flags.Switch("--hide-header", "Omits the header line.");

    private Option<string?> DateFormat { get; } = Flags.Text("--date-format", "pattern", "The time format, as a Java SimpleDateFormat pattern (default: yyyy-MM-dd HH:mm:ss:SSS).");

    private Option<string[]> CommandProperties { get; } = Flags.Texts("--command-property", "key=value", "A consumer property, for example fetch.min.bytes=100000.");

    private Option<bool> PrintMetrics { get; } = Flags.Switch("--print-metrics", "Prints the client's metrics at the end.");

    private Option<string?> OldConfig { get; } = Flags.Text("--consumer.config", "file", "Deprecated: --command-config is the newer name.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.RequireOneOf(Topic, Include);
        DeprecatedFlags.Warn(run, (Messages, NumRecords), (OldConfig, Connection.CommandConfig));
        var plan = new ConsumePlan(run.Get(Topic), run.Get(Include) is { } include ? TopicSelection.Expression(Include.Name, include) : null, run.Get(Messages) ?? run.Require(NumRecords))
        {
            IdleTimeout = TimeSpan.FromMilliseconds(IdleTimeoutOf(run)),
            IntervalMs = run.Get(ReportingInterval) ?? 5000,
            Dates = new JavaDateFormat(DateFormat.Name, run.Get(DateFormat) ?? "yyyy-MM-dd HH:mm:ss:SSS"),
            IsDetailed = run.Has(ShowDetailedStats),
            HasHeader = !run.Has(HideHeader),
        };
        if (plan.IntervalMs <= 0)
        {
            throw new UsageException("--reporting-interval should be greater than zero.");
        }

        var options = await Connection.ConsumerOptionsAsync(Properties(run), run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return await new ConsumerPerfRun(run, plan).RunAsync(options, run.Has(PrintMetrics)).ConfigureAwait(false);
    }

    private long IdleTimeoutOf(Invocation run) => run.Get(TimeoutMs) switch
    {
        null or "" => 10_000,
        var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long ms) => ms,
        var text => throw new UsageException($"--timeout is '{text}', which is not a number of milliseconds."),
    };

    private Dictionary<string, string> Properties(Invocation run)
    {
        var properties = run.Get(OldConfig) is { } old ? PropertiesText.Load(OldConfig.Name, old) : Connection.PropertiesOf(run.Parsed);
        foreach (var (key, value) in KeyValuePairs.Parse(CommandProperties.Name, run.All(CommandProperties)))
        {
            properties[key] = value;
        }

        properties.Remove("key.deserializer");
        properties.Remove("value.deserializer");
        properties.TryAdd("client.id", "perf-consumer-client");
        properties["group.id"] = run.Get(Group) ?? string.Create(CultureInfo.InvariantCulture, $"perf-consumer-{run.Context.Random.Next(GroupNames)}");
        properties["receive.buffer.bytes"] = Text(run.Get(SocketBuffer) ?? 2 * 1024 * 1024);
        properties["max.partition.fetch.bytes"] = Text(run.Get(FetchSize) ?? 1024 * 1024);
        properties["auto.offset.reset"] = run.Has(FromLatest) ? "latest" : "earliest";
        // As in Kafka's tool, because only reading is measured.
        properties["check.crcs"] = "false";
        return properties;
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
