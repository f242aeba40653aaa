using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Measuring;

/// <summary>The flags that the performance tests of the consumer and of the share consumer have in common.</summary>
internal abstract class ReadingPerfTool : Tool
{
    private protected Connection Connection { get; } =
        new() { CommandConfig = Flags.Text("--command-config", "file", "A file of consumer properties; --command-property overrides it.") };

    private protected Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "What is read.");

    private protected Option<long?> NumRecords { get; } = Flags.LongNumber("--num-records", "n", "Stops after this many records.");

    private protected Option<long?> Messages { get; } = Flags.LongNumber("--messages", "n", "Deprecated: --num-records is the newer name.");

    private protected Option<string?> TimeoutMs { get; } = Flags.TextOrNothing("--timeout", "ms", "Stops if no record arrives for this long (default: 10000).");

    private protected Option<int?> SocketBuffer { get; } = Flags.Number("--socket-buffer-size", "bytes", "receive.buffer.bytes (default: 2097152).");

    private protected Option<long?> ReportingInterval { get; } =
        Flags.LongNumber("--reporting-interval", "ms", "The length of a reporting interval (default: 5000).");

    private protected Option<bool> HideHeader { get; } = Flags.Switch("--hide-header", "Omits the header line.");

    private protected Option<string?> DateFormat { get; } =
        Flags.Text("--date-format", "pattern", "The time format, as a Java SimpleDateFormat pattern (default: yyyy-MM-dd HH:mm:ss:SSS).");

    private protected Option<string[]> CommandProperties { get; } =
        Flags.Texts("--command-property", "key=value", "A consumer property, for example fetch.min.bytes=100000.");

    private protected Option<bool> PrintMetrics { get; } = Flags.Switch("--print-metrics", "Prints the client's metrics at the end.");

    private protected Option<string?> OldConfig { get; } = Flags.Text("--consumer.config", "file", "Deprecated: --command-config is the newer name.");

    private protected static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private protected ConsumePlan PlanOf(Invocation run, Regex? pattern, bool isDetailed)
    {
        DeprecatedFlags.Warn(run, (Messages, NumRecords), (OldConfig, Connection.CommandConfig));
        var plan = new ConsumePlan(run.Get(Topic), pattern, run.Get(Messages) ?? run.Require(NumRecords))
        {
            IdleTimeout = TimeSpan.FromMilliseconds(IdleTimeoutOf(run)),
            IntervalMs = run.Get(ReportingInterval) ?? 5000,
            Dates = new JavaDateFormat(DateFormat.Name, run.Get(DateFormat) ?? "yyyy-MM-dd HH:mm:ss:SSS"),
            IsDetailed = isDetailed,
            HasHeader = !run.Has(HideHeader),
        };
        if (plan.IntervalMs <= 0)
        {
            throw new UsageException("--reporting-interval should be greater than zero.");
        }

        return plan;
    }

    private protected Dictionary<string, string> ClientProperties(Invocation run, string clientId)
    {
        var properties = Connection.PropertiesOf(run.Parsed, OldConfig);
        foreach (var (key, value) in ClientSettings.Parse(CommandProperties.Name, run.All(CommandProperties)))
        {
            properties[key] = value;
        }

        properties.Remove("key.deserializer");
        properties.Remove("value.deserializer");
        properties.TryAdd("client.id", clientId);
        properties["receive.buffer.bytes"] = Text(run.Get(SocketBuffer) ?? 2 * 1024 * 1024);
        // As in Kafka's tool, because only reading is measured.
        properties["check.crcs"] = "false";
        return properties;
    }

    private long IdleTimeoutOf(Invocation run) => run.Get(TimeoutMs) switch
    {
        null or "" => 10_000,
        var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long ms) => ms,
        var text => throw new UsageException($"--timeout is '{text}', which is not a number of milliseconds."),
    };
}
