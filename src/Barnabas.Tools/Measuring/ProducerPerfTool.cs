using System.CommandLine;
using System.Globalization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Measuring;

/// <summary><c>kafka-producer-perf-test</c>: measures how fast records can be sent and how long each takes to be acknowledged.</summary>
internal sealed class ProducerPerfTool : Tool
{
    private const string IdKey = "transactional.id";
    private const long DefaultInterval = 5000;
    private const long DefaultTransaction = 3000;

    internal override string Name => "producer-perf-test";

    internal override string Summary => "Measures how fast records can be sent, and how long each takes to be acknowledged.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic load --num-records 1000000 --record-size 100 --throughput -1",
        "--bootstrap-server localhost:9092 --topic load --num-records 50000 --record-size 1000 --throughput 10000 --command-property acks=1 linger.ms=10",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Topic, NumRecords, RecordSize, PayloadFile, PayloadDelimiter, PayloadMonotonic, Throughput, .. Connection.All, CommandProperties, PrintMetrics,
        WarmupRecords, ReportingInterval, OldProperties, OldConfig, TransactionalId, TransactionDuration,
    ];

    internal Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "Where the records go.");

    internal Option<bool> PrintMetrics { get; } = Flags.Switch("--print-metrics", "Prints the producer's metrics at the end.");

    private Connection Connection { get; } = new() { CommandConfig = Flags.Text("--command-config", "file", "A file of producer properties; --command-property overrides it.") };

    private Option<long?> NumRecords { get; } = Flags.LongNumber("--num-records", "n", "How many records are sent.");

    private Option<int?> RecordSize { get; } = Flags.Number("--record-size", "bytes", "Sends random letters, in records of this size.");

    private Option<string?> PayloadFile { get; } = Flags.Text("--payload-file", "file", "A UTF-8 file of values; each record gets a random one.");

    private Option<string?> PayloadDelimiter { get; } = Flags.Text("--payload-delimiter", "regex", "The delimiter between values in the file (default: \\n).");

    private Option<bool> PayloadMonotonic { get; } = Flags.Switch("--payload-monotonic", "Records that hold their number, as text.");

    private Option<double?> Throughput { get; } = Flags.RealNumber("--throughput", "records/s", "Sends about this many records per second; -1 for as many as possible.");

    private Option<string[]> CommandProperties { get; } = Flags.List("--command-property", "key=value", "Producer properties, for example linger.ms=10 batch.size=32768.");

    private Option<long?> WarmupRecords { get; } = Flags.LongNumber("--warmup-records", "n", "The number of initial records to exclude from a second, steady-state summary.");

    private Option<long?> ReportingInterval { get; } = Flags.LongNumber("--reporting-interval", "ms", "The interval between progress reports (default: 5000).");

    private Option<string[]> OldProperties { get; } = Flags.List("--producer-props", "key=value", "Deprecated: --command-property is the newer name.");

    private Option<string?> OldConfig { get; } = Flags.Text("--producer.config", "file", "Deprecated: --command-config is the newer name.");

    private Option<string?> TransactionalId { get; } = Flags.Text("--transactional-id", "id", "Sends in transactions of a producer with this id; transactional.id in the properties does the same.");

    private Option<long?> TransactionDuration { get; } = Flags.LongNumber("--transaction-duration-ms", "ms", "Commits a transaction after this time (default: 3000). Without an id, the producer gets a random one.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        var properties = Properties(run);
        var plan = PlanOf(run, properties.ContainsKey(IdKey));
        DeprecatedFlags.Warn(run, (OldProperties, CommandProperties), (OldConfig, Connection.CommandConfig));
        var payloads = PayloadsOf(run);
        var options = await Connection.ProducerOptionsAsync(properties, run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return await new ProducerPerfRun(run, plan, payloads).RunAsync(options, run.Has(PrintMetrics)).ConfigureAwait(false);
    }

    private ProducePlan PlanOf(Invocation run, bool isTransactional)
    {
        run.RequireOneOf(RecordSize, PayloadFile, PayloadMonotonic);
        var plan = new ProducePlan(
            run.Require(Topic), run.Require(NumRecords), run.Require(Throughput), run.Get(WarmupRecords) ?? 0, run.Get(ReportingInterval) ?? DefaultInterval,
            isTransactional ? run.Get(TransactionDuration) ?? DefaultTransaction : 0);
        return plan switch
        {
            { Records: <= 0 } => throw new UsageException("--num-records should be greater than zero."),
            { WarmupRecords: < 0 } => throw new UsageException("--warmup-records cannot be negative."),
            _ when plan.WarmupRecords >= plan.Records => throw new UsageException("--warmup-records must be fewer than the records of the test, --num-records."),
            _ when run.Get(TransactionDuration) <= 0 => throw new UsageException("--transaction-duration-ms should be greater than zero."),
            { IntervalMs: <= 0 } => throw new UsageException("--reporting-interval should be greater than zero."),
            { PerSecond: 0 } => throw new UsageException("--throughput is 0: no record would be sent. Use -1 for as many as possible."),
            _ when run.Get(RecordSize) < 0 => throw new UsageException("--record-size cannot be negative."),
            _ => plan,
        };
    }

    private Payloads PayloadsOf(Invocation run)
    {
        if (run.Get(RecordSize) is { } size)
        {
            return Payloads.OfSize(size);
        }

        if (run.Get(PayloadFile) is not { } file)
        {
            return Payloads.OfNumbers();
        }

        run.Results.Tell($"Reading payloads from: {Path.GetFullPath(file)}");
        var values = Payloads.Read(file, run.Get(PayloadDelimiter) ?? "\\n");
        run.Results.Tell($"Number of records read: {values.Count}");
        return Payloads.OneOf(values);
    }

    private Dictionary<string, string> Properties(Invocation run)
    {
        var properties = Connection.PropertiesOf(run.Parsed, OldConfig);
        foreach (var (key, value) in ClientSettings.Parse(CommandProperties.Name, [.. run.All(OldProperties), .. run.All(CommandProperties)]))
        {
            properties[key] = value;
        }

        properties.Remove("key.serializer");
        properties.Remove("value.serializer");
        properties.TryAdd("client.id", "perf-producer-client");
        if (run.Get(TransactionalId) is { } id)
        {
            properties[IdKey] = id;
        }
        else if (run.Get(TransactionDuration) is not null)
        {
            properties.TryAdd(IdKey, string.Create(CultureInfo.InvariantCulture, $"performance-producer-{run.Context.Random.NextInt64()}"));
        }

        return properties;
    }
}
