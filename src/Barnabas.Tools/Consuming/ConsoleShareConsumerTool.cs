using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Sharing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary><c>kafka-console-share-consumer</c>: takes records from a queue, prints them and settles them.</summary>
internal sealed class ConsoleShareConsumerTool : PrintingTool
{
    private const string DefaultName = "console-share-consumer";
    private const int DefaultPollRecords = 500;

    internal override string Name => "console-share-consumer";

    internal override string Summary => "Prints the records of a topic as a member of a share group.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic mail --group mailers",
        "--bootstrap-server localhost:9092 --topic mail --group mailers --max-messages 1 --reject --formatter-property print.delivery=true",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Topic, .. Connection.All, Group, MaxMessages, TimeoutMs, Release, Reject, RejectOnError, FormatterProperties, FormatterConfig, Formatter,
        KeyDeserializer, ValueDeserializer, CommandProperties, SystestEvents, OldProperties, OldConsumerProperties, OldConfig,
    ];

    private protected override Option<string?> Group { get; } = Flags.Text("--group", "group", $"The share group (default: {DefaultName}).");

    private protected override Option<string?> OldConfig { get; } = Flags.Text("--consumer-config", "file", "Deprecated: --command-config is the newer name.");

    private Option<bool> Release { get; } = Flags.Switch("--release", "Releases each printed record for another delivery, instead of accepting it.");

    private Option<bool> Reject { get; } = Flags.Switch("--reject", "Rejects each printed record, instead of accepting it.");

    private Option<bool> RejectOnError { get; } = Flags.Switch("--reject-message-on-error", "Rejects a record that cannot be printed, and continues.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        string topic = run.Require(Topic);
        if (run.Has(Release))
        {
            run.Refuse(Release.Name, Reject);
        }

        var output = OutputOf(run);
        var options = await Connection.ShareConsumerOptionsAsync(Properties(run), run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        Action<Delivery<byte[]?, byte[]?>> settle = run.Has(Release) ? static delivery => delivery.Release()
            : run.Has(Reject) ? static delivery => delivery.Reject()
            : static delivery => delivery.Accept();
        return await PrintAsync(run, output, options.SchemaRegistry, formatter =>
            new SharePrintingLoop(new RecordPrinter(run.Context, formatter, MaxMessagesOf(run), IdleTimeoutOf(run)), settle, run.Has(RejectOnError))
                .RunAsync(options, topic, run.Cancellation)).ConfigureAwait(false);
    }

    private Dictionary<string, string> Properties(Invocation run)
    {
        var properties = ClientProperties(run);
        properties.TryAdd("group.id", DefaultName);
        properties.TryAdd("client.id", DefaultName);
        if (MaxMessagesOf(run) is > 0 and var max)
        {
            // A record that is acquired but not printed uses up one of its deliveries. A few short runs would discard it unseen.
            properties.TryAdd("share.acquire.mode", "record_limit");
            properties.TryAdd("max.poll.records", Math.Min(max, DefaultPollRecords).ToString(CultureInfo.InvariantCulture));
        }

        return properties;
    }
}
