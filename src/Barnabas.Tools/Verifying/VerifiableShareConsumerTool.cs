using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Sharing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tools.Verifying;

/// <summary><c>kafka-verifiable-share-consumer</c>: reads a queue, and prints each delivery and acknowledgement as a line of JSON.</summary>
internal sealed class VerifiableShareConsumerTool : Tool
{
    internal override string Name => "verifiable-share-consumer";

    internal override string Summary => "Reads records in a share group, and prints every event as a line of JSON.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic numbers --group-id checkers --offset-reset-strategy earliest --max-messages 10",
        "--bootstrap-server localhost:9092 --topic numbers --group-id checkers --acknowledgement-mode sync --ack-pattern accept,reject",
    ];

    internal override IEnumerable<Option> Options => [Topic, Group, MaxMessages, Mode, Pattern, Reset, Verbose, .. Connection.All];

    private Connection Connection { get; } = new();

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "What to read.");

    private Option<string?> Group { get; } = Flags.Text("--group-id", "group", "The share group.");

    private Option<int?> MaxMessages { get; } =
        Flags.Number("--max-messages", "n", "Stops once this many acknowledgements are confirmed (default: -1, never).");

    private Option<string?> Mode { get; } =
        Flags.Text("--acknowledgement-mode", "mode", "sync waits for the acknowledgements before the next poll; auto (default) and async do not.");

    private Option<string?> Pattern { get; } = Flags.Text(
        "--ack-pattern", "list", "A cycle of accept, release, reject and renew, with commas. A record's offset picks its entry; after renew comes the next.");

    private Option<string?> Reset { get; } = Flags.Text("--offset-reset-strategy", "strategy", "Sets the group's share.auto.offset.reset: earliest or latest.");

    private Option<bool> Verbose { get; } = Flags.Switch("--verbose", "Also prints each record.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        var (topic, group) = (run.Require(Topic), run.Require(Group));
        string mode = run.Get(Mode)?.ToLowerInvariant() ?? "auto";
        if (mode is not ("auto" or "sync" or "async"))
        {
            throw new UsageException($"--acknowledgement-mode is '{run.Get(Mode)}'; it is auto, sync or async.");
        }

        string reset = run.Get(Reset)?.ToLowerInvariant() ?? "";
        if (reset is not ("" or "earliest" or "latest"))
        {
            throw new UsageException($"--offset-reset-strategy is '{run.Get(Reset)}'; it is earliest or latest.");
        }

        var pattern = PatternOf(run, mode);
        var properties = Connection.PropertiesOf(run.Parsed);
        properties["group.id"] = group;
        properties.Remove("key.deserializer");
        properties.Remove("value.deserializer");
        var options = await Connection.ShareConsumerOptionsAsync(properties, run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        var events = new EventLines(run.Context);
        events.Write("startup_complete");
        if (reset.Length > 0)
        {
            await SetResetAsync(run, properties, options, reset).ConfigureAwait(false);
            events.Write("offset_reset_strategy_set", json => json.WriteString("offsetResetStrategy", reset));
        }

        var reading = new VerifiableShareRun(events, run.Get(MaxMessages) ?? -1, pattern, isSynchronous: mode == "sync", run.Has(Verbose));
        await reading.RunAsync(options, topic, run.Cancellation).ConfigureAwait(false);
        return 0;
    }

    private static async Task SetResetAsync(Invocation run, Dictionary<string, string> properties, ShareConsumerOptions consumer, string reset)
    {
        // The properties are the consumer's, so the keys that an admin client does not know are no mistakes.
        await using var admin = new AdminClient(
            AdminOptions.FromProperties(properties, NullLoggerFactory.Instance) with { Logging = consumer.Logging, Time = consumer.Time });
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new()
        {
            [ConfigResource.Group(consumer.GroupId!)] = [ConfigAlteration.Set("share.auto.offset.reset", reset)],
        };
        _ = (await admin.IncrementalAlterConfigsAsync(change, null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    private Acknowledgement[] PatternOf(Invocation run, string mode)
    {
        Acknowledgement[] pattern = Array.ConvertAll(
            (run.Get(Pattern) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
            static name => name.All(char.IsAsciiLetter) && Enum.TryParse(name, ignoreCase: true, out Acknowledgement type)
                ? type
                : throw new UsageException($"--ack-pattern has '{name}'; use accept, release, reject and renew."));
        return pattern is [] ? pattern
            : mode == "auto" ? throw new UsageException("--ack-pattern needs --acknowledgement-mode sync or async.")
            : pattern.All(static type => type == Acknowledgement.Renew) ? throw new UsageException("--ack-pattern has only renew, which settles no record.")
            : pattern;
    }
}
