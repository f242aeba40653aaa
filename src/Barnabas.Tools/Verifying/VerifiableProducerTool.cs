using System.CommandLine;
using System.Globalization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Verifying;

/// <summary><c>kafka-verifiable-producer</c>: sends increasing numbers and prints the outcome of each, for tests of a cluster.</summary>
internal sealed class VerifiableProducerTool : Tool
{
    internal override string Name => "verifiable-producer";

    internal override string Summary => "Sends increasing numbers, and prints the outcome of each as one JSON object per line.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic numbers --max-messages 1000",
        "--bootstrap-server localhost:9092 --topic numbers --throughput 100 --repeating-keys 10",
    ];

    internal override IEnumerable<Option> Options => [Topic, MaxMessages, Throughput, Acks, MessageCreateTime, ValuePrefix, RepeatingKeys, .. Connection.All, OldConfig];

    private Connection Connection { get; } = new() { CommandConfig = Flags.Text("--command-config", "file", "A file of producer properties, which override the flags.") };

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "Where the numbers go.");

    private Option<long?> MaxMessages { get; } = Flags.LongNumber("--max-messages", "n", "The number of records to send; -1 runs until SIGTERM or Ctrl-C (default: -1).");

    private Option<long?> Throughput { get; } = Flags.LongNumber("--throughput", "records/s", "Sends about this many records per second; -1 for as many as possible (default: -1).");

    private Option<int?> Acks { get; } = Flags.Number("--acks", "acks", "0, 1, or -1 for all replicas in sync (default: -1).");

    private Option<long?> MessageCreateTime { get; } = Flags.LongNumber("--message-create-time", "ms", "Timestamps begin here, in milliseconds since the epoch; -1 for now (default: -1).");

    private Option<int?> ValuePrefix { get; } = Flags.Number("--value-prefix", "n", "A prefix for each number, separated by a dot.");

    private Option<int?> RepeatingKeys { get; } = Flags.Number("--repeating-keys", "n", "Cycles through keys from 0 to one less than this (default: no keys).");

    private Option<string?> OldConfig { get; } = Flags.Text("--producer.config", "file", "Deprecated: --command-config is the newer name.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        var numbers = new NumberedRecords(run.Require(Topic))
        {
            ValuePrefix = run.Get(ValuePrefix),
            Keys = run.Get(RepeatingKeys),
            FirstTimestamp = run.Get(MessageCreateTime) is { } ms and >= 0 ? ms : null,
        };
        if (numbers.Keys <= 0)
        {
            throw new UsageException("--repeating-keys should be greater than zero.");
        }

        if (run.Get(Throughput) == 0)
        {
            throw new UsageException("--throughput is 0: no record would be sent. Use -1 for as many as possible.");
        }

        DeprecatedFlags.Warn(run, (OldConfig, Connection.CommandConfig));
        var options = await Connection.ProducerOptionsAsync(Properties(run), run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return await new VerifiableProducerRun(run, numbers, run.Get(MaxMessages) ?? -1, run.Get(Throughput) ?? -1).RunAsync(options).ConfigureAwait(false);
    }

    private Dictionary<string, string> Properties(Invocation run)
    {
        var properties = Connection.PropertiesOf(run.Parsed, OldConfig);
        properties.Remove("key.serializer");
        properties.Remove("value.serializer");
        properties.TryAdd("acks", (run.Get(Acks) ?? -1).ToString(CultureInfo.InvariantCulture));
        // Each record is sent only once, because a test wants to see failures.
        properties.TryAdd("retries", "0");
        return properties;
    }
}
