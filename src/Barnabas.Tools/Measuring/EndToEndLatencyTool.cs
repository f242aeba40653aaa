using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Administration.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Measuring;

/// <summary><c>kafka-e2e-latency</c>: measures the time from sending a record to reading it, one record at a time.</summary>
internal sealed class EndToEndLatencyTool : Tool
{
    internal override string Name => "e2e-latency";

    internal override string Summary => "Measures how long it takes from sending a record to reading it, one record at a time.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic latency --num-records 10000 --producer-acks all --record-size 100",
        "localhost:9092 latency 10000 all 100",
    ];

    internal override IEnumerable<Option> Options =>
        [Topic, NumRecords, ProducerAcks, RecordSize, RecordKeySize, RecordHeaderKeySize, RecordHeaderSize, NumHeaders, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Positional];

    private Connection Connection { get; } = new() { CommandConfig = Flags.Text("--command-config", "file", "A file of properties for producer, consumer and admin client.") };

    private Argument<string[]> Positional { get; } = new("arguments")
    {
        Description = "Deprecated: bootstrap-server topic num-records producer-acks record-size [command-config].",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "The topic; created with one partition if it does not exist.");

    private Option<int?> NumRecords { get; } = Flags.Number("--num-records", "n", "How many records are sent.");

    private Option<string?> ProducerAcks { get; } = Flags.Text("--producer-acks", "acks", "The producer's acks: 1 or all.");

    private Option<int?> RecordSize { get; } = Flags.Number("--record-size", "bytes", "The size of each value.");

    private Option<int?> RecordKeySize { get; } = Flags.Number("--record-key-size", "bytes", "The size of each key (default: no key).");

    private Option<int?> RecordHeaderKeySize { get; } = Flags.Number("--record-header-key-size", "bytes", "The size of each header key (default: 0).");

    private Option<int?> RecordHeaderSize { get; } = Flags.Number("--record-header-size", "bytes", "The size of each header value; -1 for null (default: 0).");

    private Option<int?> NumHeaders { get; } = Flags.Number("--num-headers", "n", "How many headers each record has (default: 0).");

    internal override async Task<int> RunAsync(Invocation run)
    {
        if (run.Parsed.GetValue(Positional) is { Length: > 0 } words)
        {
            return await RunPositionalAsync(run, words).ConfigureAwait(false);
        }

        var plan = new LatencyPlan(run.Require(Topic), run.Require(NumRecords), run.Require(ProducerAcks), run.Require(RecordSize))
        {
            KeyBytes = run.Get(RecordKeySize) ?? 0,
            Headers = run.Get(NumHeaders) ?? 0,
            HeaderKeyBytes = run.Get(RecordHeaderKeySize) ?? 0,
            HeaderBytes = run.Get(RecordHeaderSize) ?? 0,
        };
        Check(plan);
        await using (var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false))
        {
            var topics = await admin.ListTopicsAsync(cancellation: run.Cancellation).ConfigureAwait(false);
            if (!topics.Any(topic => topic.Name == plan.Topic))
            {
                run.Results.Tell($"Topic \"{plan.Topic}\" does not exist. Will create topic with 1 partition(s) and replication factor = 1");
                (await admin.CreateTopicsAsync([new NewTopic(plan.Topic, 1, 1)], cancellation: run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
            }
        }

        var consumer = await Connection.ConsumerOptionsAsync(ConsumerProperties(run), run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        var producer = await Connection.ProducerOptionsAsync(ProducerProperties(run, plan), run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return await new LatencyRun(run, plan).RunAsync(producer, consumer).ConfigureAwait(false);
    }

    private async Task<int> RunPositionalAsync(Invocation run, string[] words)
    {
        if (words.Length is not (5 or 6))
        {
            throw new UsageException($"There are {words.Length} arguments without a flag; expected 5 or 6, in this order: bootstrap-server topic num-records producer-acks record-size [command-config].");
        }

        run.Context.Error.WriteLine("Arguments without flags are deprecated: use --bootstrap-server, --topic, --num-records, --producer-acks, --record-size and --command-config.");
        string[] flags =
        [
            "--bootstrap-server", words[0], "--topic", words[1], "--num-records", words[2], "--producer-acks", words[3], "--record-size", words[4],
            .. words.Length == 6 ? new[] { "--command-config", words[5] } : [],
            .. run.Parsed.GetValue<string?>("--output") is { } output ? new[] { "--output", output } : [],
        ];
        return await ToolRunner.RunAsync(new EndToEndLatencyTool(), flags, run.Context, run.Cancellation).ConfigureAwait(false);
    }

    private static void Check(LatencyPlan plan)
    {
        string? wrong = plan switch
        {
            { Acks: not ("1" or "all") } => $"--producer-acks is '{plan.Acks}'; latency cannot be measured without acknowledgements: use 1 or all.",
            { Records: <= 0 } => "--num-records should be greater than zero.",
            { Bytes: < 0 } => "--record-size cannot be negative.",
            { KeyBytes: < 0 } => "--record-key-size cannot be negative.",
            { HeaderKeyBytes: < 0 } => "--record-header-key-size cannot be negative.",
            { HeaderBytes: < -1 } => "--record-header-size cannot be less than -1, which stands for a null value.",
            { Headers: < 0 } => "--num-headers cannot be negative.",
            _ => null,
        };
        if (wrong is not null)
        {
            throw new UsageException(wrong);
        }
    }

    private Dictionary<string, string> ConsumerProperties(Invocation run)
    {
        var properties = Connection.PropertiesOf(run.Parsed);
        properties.Remove("key.deserializer");
        properties.Remove("value.deserializer");
        properties["group.id"] = string.Create(CultureInfo.InvariantCulture, $"test-group-{run.Context.NowMs}");
        properties["enable.auto.commit"] = "false";
        properties["auto.offset.reset"] = "latest";
        // As in Kafka's tool: the broker answers at once, so its own waiting time is not measured.
        properties["fetch.max.wait.ms"] = "0";
        return properties;
    }

    private Dictionary<string, string> ProducerProperties(Invocation run, LatencyPlan plan)
    {
        var properties = Connection.PropertiesOf(run.Parsed);
        properties.Remove("key.serializer");
        properties.Remove("value.serializer");
        properties["linger.ms"] = "0";
        properties["acks"] = plan.Acks;
        return properties;
    }
}
