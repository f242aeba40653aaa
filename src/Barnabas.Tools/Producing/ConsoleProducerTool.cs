using System.CommandLine;
using System.Globalization;
using System.Text;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Schemas;

namespace Barnabas.Tools.Producing;

/// <summary><c>kafka-console-producer</c>: sends the lines of standard input.</summary>
internal sealed class ConsoleProducerTool : Tool
{
    private const string Gzip = "gzip";
    private static readonly string[] LineReaders = ["org.apache.kafka.tools.LineMessageReader", "kafka.tools.ConsoleProducer$LineMessageReader", "LineMessageReader"];

    internal override string Name => "console-producer";

    internal override string Summary => "Sends each line of standard input to a topic.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic orders",
        "--bootstrap-server localhost:9092 --topic orders --reader-property parse.key=true --reader-property key.separator=:",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Topic, .. Connection.All, CommandProperties, ReaderProperties, ReaderConfig, Compression, Sync, Acks, BatchSize, Timeout, Retries, RetryBackoff,
        RequestTimeout, MetadataExpiry, MaxBlock, MaxMemory, MaxPartitionMemory, SocketBuffer, LineReader, OldProperties, OldProducerProperties, OldConfig,
    ];

    private Connection Connection { get; } = new() { CommandConfig = Flags.Text("--command-config", "file", "A file of producer properties; --command-property overrides it.") };

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "Where the records go.");

    private Option<string[]> CommandProperties { get; } = Flags.Texts("--command-property", "key=value", "A producer property, for example linger.ms=20.");

    private Option<string[]> ReaderProperties { get; } = Flags.Texts(
        "--reader-property",
        "key=value",
        "How lines are read: parse.key, key.separator (tab), parse.headers, headers.delimiter (tab), headers.separator (,), headers.key.separator (:), ignore.error, null.marker."
        + " With schema.registry.url, lines are JSON that is encoded by value.schema, value.schema.file, value.schema.id or the subject's latest version.");

    private Option<string?> ReaderConfig { get; } = Flags.Text("--reader-config", "file", "A file of reader properties; --reader-property overrides it.");

    private Option<string?> Compression { get; } = Flags.TextOrNothing("--compression-codec", "codec", "none, gzip, snappy, lz4 or zstd; gzip if the flag has no value.");

    private Option<bool> Sync { get; } = Flags.Switch("--sync", "Waits for each record to be acknowledged before it reads the next line.");

    private Option<string?> Acks { get; } = Flags.Text("--request-required-acks", "acks", "acks: 0, 1, or -1 for all replicas in sync (default: -1).");

    private Option<int?> BatchSize { get; } = Flags.Number("--batch-size", "bytes", "batch.size (default: 16384).");

    private Option<long?> Timeout { get; } = Flags.LongNumber("--timeout", "ms", "linger.ms: how long to wait for a batch to fill (default: 1000).");

    private Option<int?> Retries { get; } = Flags.Number("--message-send-max-retries", "n", "retries (default: 3).");

    private Option<long?> RetryBackoff { get; } = Flags.LongNumber("--retry-backoff-ms", "ms", "retry.backoff.ms (default: 100).");

    private Option<int?> RequestTimeout { get; } = Flags.Number("--request-timeout-ms", "ms", "request.timeout.ms (default: 1500).");

    private Option<long?> MetadataExpiry { get; } = Flags.LongNumber("--metadata-expiry-ms", "ms", "metadata.max.age.ms (default: 300000).");

    private Option<long?> MaxBlock { get; } = Flags.LongNumber("--max-block-ms", "ms", "max.block.ms (default: 60000).");

    private Option<long?> MaxMemory { get; } = Flags.LongNumber("--max-memory-bytes", "bytes", "buffer.memory (default: 33554432).");

    private Option<int?> MaxPartitionMemory { get; } = Flags.Number("--max-partition-memory-bytes", "bytes", "Deprecated: --batch-size is the newer name.");

    private Option<int?> SocketBuffer { get; } = Flags.Number("--socket-buffer-size", "bytes", "send.buffer.bytes (default: 102400).");

    private Option<string?> LineReader { get; } = Flags.Text("--line-reader", "class", "Kafka's name of the line reader, org.apache.kafka.tools.LineMessageReader, or of one of Confluent's for schemas.");

    private Option<string[]> OldProperties { get; } = Flags.Texts("--property", "key=value", "Deprecated: --reader-property is the newer name.");

    private Option<string[]> OldProducerProperties { get; } = Flags.Texts("--producer-property", "key=value", "Deprecated: --command-property is the newer name.");

    private Option<string?> OldConfig { get; } = Flags.Text("--producer.config", "file", "Deprecated: --command-config is the newer name.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        string topic = run.Require(Topic);
        string? schemaType = SchemaProperties.TypeOfClass(run.Get(LineReader), "MessageReader");
        if (run.Get(LineReader) is { } reader && schemaType is null && !LineReaders.Contains(reader))
        {
            throw new UsageException($"--line-reader is '{reader}': Java classes cannot be loaded here; the only reader is {LineReaders[0]}.");
        }

        DeprecatedFlags.Warn(run, (OldProperties, ReaderProperties), (OldProducerProperties, CommandProperties), (OldConfig, Connection.CommandConfig), (MaxPartitionMemory, BatchSize));
        var lineProperties = LineProperties(run);
        var parser = new LineParser(topic, lineProperties);
        var options = await Connection.ProducerOptionsAsync(ProducerProperties(run), run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        if (schemaType is not null || SchemaProperties.AreUsed(lineProperties))
        {
            var registry = Connection.RegistryFor(run.Parsed, lineProperties, options.SchemaRegistry);
            var cluster = Connection.PropertiesOf(run.Parsed);
            parser.Encoder = await LineEncoder.CreateAsync(run, topic, lineProperties, schemaType, registry, cluster).ConfigureAwait(false);
        }

        await using var producer = new KafkaProducer<byte[]?, byte[]?>(options);
        var failures = new DeliveryFailures(run.Context.Error, topic);
        // Nothing can interrupt a read from a terminal or a pipe, so when the run is stopped, the read is abandoned.
        await Task.Run(() => SendLinesAsync(run, producer, parser, failures), CancellationToken.None).WaitAsync(run.Cancellation).ConfigureAwait(false);
        await producer.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        return failures.Count == 0 ? 0 : ToolRunner.Failure;
    }

    private async Task SendLinesAsync(Invocation run, KafkaProducer<byte[]?, byte[]?> producer, LineParser parser, DeliveryFailures failures)
    {
        bool sync = run.Has(Sync);
        bool prompts = run.Context is { IsInputTerminal: true, IsTerminal: true };
        RecordInput? input = null;
        while (!failures.IsLockedOut)
        {
            if (prompts)
            {
                await run.Out.WriteAsync('>').ConfigureAwait(false);
                await run.Out.FlushAsync(run.Cancellation).ConfigureAwait(false);
            }

            input ??= RecordInput.Open(run.Context.Input);
            if (ReadLine(input, parser) is not { } line)
            {
                return;
            }

            if (parser.Parse(line) is not { } record)
            {
                continue;
            }

            try
            {
                if (sync)
                {
                    _ = await producer.SendAsync(record, run.Cancellation).ConfigureAwait(false);
                }
                else
                {
                    int keySize = record.Key?.Length ?? -1;
                    int valueSize = record.Value?.Length ?? -1;
                    producer.Send(record, (_, error) => failures.Report(keySize, valueSize, error));
                }
            }
            catch (KafkaException e) when (!sync)
            {
                failures.Report(record.Key?.Length ?? -1, record.Value?.Length ?? -1, e);
            }
        }
    }

    /// <summary>Null at the end, which includes blank last lines that could only be refused.</summary>
    private static string? ReadLine(RecordInput input, LineParser parser)
    {
        try
        {
            string? line = input.ReadLine() is { } bytes ? Encoding.UTF8.GetString(bytes) : null;
            return line is null || (parser.RefusesAsBlank(line) && input.HasOnlyBlankLinesLeft()) ? null : line;
        }
        catch (FormatException e)
        {
            throw new ToolException($"Line {input.Line} cannot be sent: {e.Message}", e);
        }
    }

    private Dictionary<string, string> LineProperties(Invocation run)
    {
        var properties = run.Get(ReaderConfig) is { } file ? PropertiesText.Load(ReaderConfig.Name, file) : new(StringComparer.Ordinal);
        foreach (var (key, value) in KeyValuePairs.Parse(ReaderProperties.Name, [.. run.All(OldProperties), .. run.All(ReaderProperties)]))
        {
            properties[key] = value;
        }

        return ClientSettings.OfFormat(properties);
    }

    private Dictionary<string, string> ProducerProperties(Invocation run)
    {
        var properties = Connection.PropertiesOf(run.Parsed, OldConfig);
        foreach (var (key, value) in ClientSettings.Parse(CommandProperties.Name, [.. run.All(OldProducerProperties), .. run.All(CommandProperties)]))
        {
            properties[key] = value;
        }

        properties.Remove("bootstrap.servers");
        properties["compression.type"] = run.Has(Compression) ? run.Get(Compression) is { Length: > 0 } codec ? codec : Gzip : properties.GetValueOrDefault("compression.type", "none");
        properties.TryAdd("client.id", "console-producer");
        properties.Remove("key.serializer");
        properties.Remove("value.serializer");
        Merge(run, properties, "linger.ms", Timeout, "1000");
        Merge(run, properties, "acks", Acks, "-1");
        Merge(run, properties, "request.timeout.ms", RequestTimeout, "1500");
        Merge(run, properties, "retries", Retries, "3");
        Merge(run, properties, "retry.backoff.ms", RetryBackoff, "100");
        Merge(run, properties, "send.buffer.bytes", SocketBuffer, "102400");
        Merge(run, properties, "buffer.memory", MaxMemory, "33554432");
        Merge(run, properties, "batch.size", BatchSize, "16384");
        Merge(run, properties, "batch.size", MaxPartitionMemory, null);
        Merge(run, properties, "metadata.max.age.ms", MetadataExpiry, "300000");
        Merge(run, properties, "max.block.ms", MaxBlock, "60000");
        return properties;
    }

    /// <summary>
    /// Merges a flag into the properties. A given flag takes precedence over the property, and the property over the flag's default.
    /// </summary>
    private static void Merge<T>(Invocation run, Dictionary<string, string> properties, string key, Option<T> option, string? standard)
    {
        if (run.Has(option))
        {
            properties[key] = Convert.ToString(run.Get(option), CultureInfo.InvariantCulture)!;
        }
        else if (standard is not null)
        {
            properties.TryAdd(key, standard);
        }
    }
}
