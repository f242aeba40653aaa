using System.CommandLine;
using System.Globalization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary><c>kafka-console-consumer</c>: prints records.</summary>
internal sealed class ConsoleConsumerTool : PrintingTool
{
    private const string Earliest = "earliest";
    private const string Latest = "latest";
    private const int GroupNames = 100_000;

    internal override string Name => "console-consumer";

    internal override string Summary => "Prints the records of topics.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic orders --from-beginning",
        "--bootstrap-server localhost:9092 --topic orders --group readers --formatter-property print.key=true",
        "--bootstrap-server localhost:9092 --topic orders --partition 0 --offset 42 --max-messages 1 --output json",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Topic, Include, .. Connection.All, FromBeginning, Group, Partition, Offset, MaxMessages, TimeoutMs, FormatterProperties, FormatterConfig, Formatter,
        KeyDeserializer, ValueDeserializer, Isolation, SkipOnError, CommandProperties, SystestEvents, OldProperties, OldConsumerProperties, OldConfig,
    ];

    private Option<string?> Include { get; } = Flags.Text("--include", "regex", "Reads all topics whose names match the regular expression.");

    private Option<bool> FromBeginning { get; } = Flags.Switch("--from-beginning", "Starts at the first record if no offset is committed. By default, only new records are read.");

    private protected override Option<string?> Group { get; } = Flags.Text("--group", "group", "Reads as a member of this group, and commits.");

    private Option<int?> Partition { get; } = Flags.Number("--partition", "n", "Reads this partition only; from its end, unless --offset is given.");

    private Option<string?> Offset { get; } = Flags.Text("--offset", "offset", "Where to begin in the partition: earliest, latest, or an offset.");

    private Option<string?> Isolation { get; } = Flags.Text("--isolation-level", "level", "read_committed skips uncommitted and aborted records; read_uncommitted (default) does not.");

    private Option<bool> SkipOnError { get; } = Flags.Switch("--skip-message-on-error", "Continues after a record that cannot be printed.");

    private protected override Option<string?> OldConfig { get; } =
        Flags.Text("--consumer.config", "file", "Deprecated: --command-config is the newer name.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        Check(run);
        var output = OutputOf(run);
        var start = StartOf(run);
        var options = await Connection.ConsumerOptionsAsync(ConsumerProperties(run), run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return await PrintAsync(run, output, options.SchemaRegistry, formatter =>
            new PrintingLoop(new RecordPrinter(run.Context, formatter, MaxMessagesOf(run), IdleTimeoutOf(run)), run.Has(SkipOnError))
                .RunAsync(options, start, run.Cancellation))
            .ConfigureAwait(false);
    }

    private void Check(Invocation run)
    {
        run.RequireOneOf(Topic, Include);
        if (run.Has(Partition))
        {
            if (!run.Has(Topic))
            {
                throw new UsageException("--topic is missing: it is needed with --partition.");
            }

            if (run.Has(FromBeginning))
            {
                run.Refuse(FromBeginning.Name, Offset);
            }
        }
        else if (run.Has(Offset))
        {
            throw new UsageException("--partition is missing: --offset applies to one partition.");
        }

        _ = Connection.ServersOf(run.Parsed);
    }

    private StartingPoint StartOf(Invocation run)
    {
        if (run.Get(Include) is { } include)
        {
            return StartingPoint.OfPattern(Topics.TopicSelection.Expression(Include.Name, include));
        }

        string topic = run.Require(Topic);
        if (run.Get(Partition) is not { } partition)
        {
            return StartingPoint.OfTopic(topic);
        }

        string offset = run.Get(Offset)?.ToLowerInvariant() ?? (run.Has(FromBeginning) ? Earliest : Latest);
        return offset switch
        {
            Earliest => StartingPoint.OfPartition(new(topic, partition), StartingPoint.Beginning),
            Latest => StartingPoint.OfPartition(new(topic, partition), StartingPoint.End),
            _ when long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out long number) => StartingPoint.OfPartition(new(topic, partition), number),
            _ => throw new UsageException($"--offset is '{offset}'; it is earliest, latest, or a non-negative number."),
        };
    }

    private Dictionary<string, string> ConsumerProperties(Invocation run)
    {
        var properties = ClientProperties(run);
        bool hasGroup = properties.ContainsKey("group.id");
        if (hasGroup && run.Has(Partition))
        {
            throw new UsageException("--group cannot be used with --partition: a group assigns partitions itself.");
        }

        if (run.Has(FromBeginning) && properties.TryGetValue("auto.offset.reset", out string? reset) && reset != Earliest)
        {
            throw new UsageException($"--from-beginning cannot be used with auto.offset.reset={reset}: remove one of them.");
        }

        properties.TryAdd("auto.offset.reset", run.Has(FromBeginning) ? Earliest : Latest);
        properties.TryAdd("client.id", "console-consumer");
        properties["isolation.level"] = run.Get(Isolation) ?? properties.GetValueOrDefault("isolation.level", "read_uncommitted");
        if (!hasGroup)
        {
            // The group exists only for this run, so nobody would ever use its offsets.
            properties.TryAdd("enable.auto.commit", "false");
            properties["group.id"] = string.Create(CultureInfo.InvariantCulture, $"console-consumer-{run.Context.Random.Next(GroupNames)}");
        }

        return properties;
    }
}
