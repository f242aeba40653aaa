using System.CommandLine;
using System.Text;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Partitioning;
using Barnabas.Client.Records;
using Barnabas.Operations.Records;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Schemas;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Producing;

/// <summary><c>barnabas produce</c>: sends the records of a file or of standard input. Kafka has no such tool.</summary>
internal sealed class ProduceTool : Tool
{
    private const string Murmur2 = "murmur2", Crc32 = "crc32", Fnv1a = "fnv1a";

    private static readonly TimeSpan SampleTimeout = TimeSpan.FromSeconds(10);
    private static readonly string[] PartitionerKeys = ["partitioner", "partitioner.class", "partitioner.ignore.keys"];

    public ProduceTool()
    {
        Partitioner.CompletionSources.Add(Murmur2, Crc32, Fnv1a);
        Input.CompletionSources.Add(InputFormat.Lines, InputFormat.Json, InputFormat.Whole);
        Connection = new Connection { HasDefaults = true, ReportsResult = true, Registry = Registry };
    }

    internal override string Name => "produce";

    internal override string Summary =>
        "Sends each line of standard input or of a file as a record, and says where it went.\n"
        + "It encodes and hashes like the topic's newest records. If they have a schema, write the records as JSON.";

    internal override string[] Examples =>
    [
        "orders -k alice -H source:web",
        "prices --key-separator : --null-marker NULL",
        "payments --file payments.jsonl --key-field merchant.id --timestamp-field time",
        "copy --input json --file orders.json",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Key, KeySeparator, NullMarker, KeyField, TimestampField, TimeZone, Header, Partition, Partitioner, InputFile, Input,
        Registry, ValueSchema, KeySchema, Raw, KeepPartitions, ByKey, NewTimestamps, KeepTimestamps, PreferBase64,
        .. Connection.All,
    ];

    internal override IEnumerable<Argument> Arguments => [Topic];

    private Connection Connection { get; }

    private Argument<string> Topic { get; } = Flags.Word("topic", "It has to exist.");

    private Option<string?> Key { get; } = Flags.Text("--key", "text", "The key of every record.").Or("-k");

    private Option<string[]> Header { get; } = Flags.Texts("--header", "name:value", "A header of every record; may be repeated.").Or("-H");

    private Option<int?> Partition { get; } = Flags.Number("--partition", "n", "The partition of every record (default: by its key).").Or("-p");

    private Option<string?> Partitioner { get; } = Flags.Text(
        "--partitioner",
        "hash",
        "murmur2 as in Kafka's Java client, crc32 as in librdkafka, or fnv1a as in Sarama (default: that of the topic's keys).");

    private Option<string?> ValueSchema { get; } = Flags.Text(
        "--value-schema", "name", "Encodes values as this record, Protobuf message, subject or id (default: like the topic's newest values).");

    private Option<string?> KeySchema { get; } = Flags.Text("--key-schema", "name", "The same for keys.");

    private Option<string?> InputFile { get; } = Flags.Text("--file", "file", "Reads this file instead of standard input.");

    private Option<string?> Input { get; } = Flags.Text("--input", "form", "lines (default), whole for one value, or json for the records of 'consume --output json'.");

    private Option<bool> KeepPartitions { get; } = Flags.Switch("--keep-partitions", "With --input json: sends each record to the partition that it names.");

    private Option<bool> ByKey { get; } = Flags.Switch("--by-key", "With --input json: chooses each record's partition by its key.");

    private Option<bool> NewTimestamps { get; } = Flags.Switch("--new-timestamps", "With --input json: gives the records the current time.");

    private Option<bool> KeepTimestamps { get; } =
        Flags.Switch("--keep-timestamps", "With --input json or --timestamp-field: also sends records that are older than the topic's retention.");

    private Option<bool> PreferBase64 { get; } =
        Flags.Switch("--prefer-base64", "With --input json: sends keyBase64 and valueBase64, even if key or value differs.");

    private Option<string?> KeySeparator { get; } =
        Flags.Text("--key-separator", "text", "Splits each line into key and value, where this text first occurs.");

    private Option<string?> NullMarker { get; } =
        Flags.Text("--null-marker", "text", "A key or value with this text is null. A null value is a tombstone.");

    private Option<string?> KeyField { get; } =
        Flags.Text("--key-field", "path", "Takes the key from this field of each JSON line, such as id or customer.id.");

    private Option<string?> TimestampField { get; } = Flags.Text(
        "--timestamp-field", "path", "Takes the timestamp from this field: ISO 8601, or seconds, ms, microseconds or nanoseconds since 1970.");

    private Option<string?> TimeZone { get; } =
        Flags.Text(EventTime.ZoneFlag, "zone", "With --timestamp-field: the zone of the times that name none, such as UTC or Europe/Berlin.");

    private Option<string?> Registry { get; } =
        Flags.Text("--schema-registry", "url", "The registry with the topic's schemas (default: the cluster's). Also encodes for a topic of plain records.");

    private Option<bool> Raw { get; } = Flags.Switch(
        "--raw", "Sends any bytes as they are, even if the topic has a schema. --key-schema or --value-schema makes an exception.");

    internal override string RightsOf(Invocation run) => $"Write on the topic {run.Get(Topic)}";

    internal override async Task<int> RunAsync(Invocation run)
    {
        InputFormat format = FormatOf(run);
        await using FileStream? file = OpenFile(run);
        var choices = new ImportOptions(run.Get(Topic))
        {
            Partition = run.Get(Partition),
            KeepsPartitions = Choice(run, KeepPartitions, ByKey),
            KeepsTimestamps = Choice(run, KeepTimestamps, NewTimestamps),
            IsRaw = run.Has(Raw),
            PrefersBytes = run.Has(PreferBase64),
            RequiresRegistry = run.Has(Registry),
            Hashing = HashingOf(run),
            KeyType = run.Get(KeySchema),
            ValueType = run.Get(ValueSchema),
        };
        choices = run.Has(TimestampField) ? choices with { NewTimestampsAdvice = $"leave out {TimestampField.Name}" } : choices;
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var withRights = new DescribeTopicsOptions { IncludeAuthorizedOperations = true };
        var topic = await KnownTopic.DescribeAsync(run, admin, choices.Topic, withRights).ConfigureAwait(false);
        KnownTopic.PartitionsOf(topic, choices.Partition);
        ProducerOptions options = await OptionsAsync(run).ConfigureAwait(false);
        if (choices.Hashing is null && PartitionerKeys.Any(Connection.PropertiesOf(run.Parsed).ContainsKey))
        {
            choices = choices with { Hashing = options.Partitioner is Crc32Partitioner ? KeyHashing.Crc32 : KeyHashing.Murmur2 };
        }

        var sampling = SampleAsync(run, admin, topic, choices, format);
        var settings = format.MayHaveTimestamps && !topic.Denies(AclOperation.DescribeConfigs)
            ? await KnownTopic.SettingsAsync(run, admin, topic.Name).ConfigureAwait(false)
            : null;
        using ToolRegistry? registry = choices.IsAllRaw
            ? null
            : ToolRegistry.Named(run, Connection, options.SchemaRegistry)
                ?? await LocalRegistry.FindUsedAsync(run, admin, isRestricted: topic.Denies(AclOperation.Delete)).ConfigureAwait(false);
        choices = choices with { SchemaIdInHeader = options.SchemaRegistry.SchemaIdInHeader, Sample = await sampling.ConfigureAwait(false) };
        var sent = new SentRecords(topic.Name);
        var import = new RecordImport(choices, registry?.Client, run.Cancellation)
        {
            PartitionCount = topic.Partitions.Length,
            Settings = settings is { IsSuccess: true } ? settings.Value : null,
            Time = run.Context.Time,
            OnWarning = run.Context.Error.WriteLine,
            OnSchema = sent.OnSchema,
        };
        if (run.Has(TimestampField) && import.ReplacesTimestamps)
        {
            throw new ToolException($"{topic.Name} has message.timestamp.type=LogAppendTime, so it would replace the timestamps. "
                + $"Set that key to CreateTime, or leave out {TimestampField.Name}.");
        }

        if (file is null && run.Context.IsInputTerminal)
        {
            run.Context.Error.WriteLine($"Type a record on each line; {(OperatingSystem.IsWindows() ? "Ctrl-Z and Enter" : "Ctrl-D")} ends.");
        }

        await using (var sender = new RecordSender(options, import, run.Cancellation))
        {
            try
            {
                await Task.Run(() => SendAll(file ?? run.Context.Input, sender, format, sent), run.Cancellation)
                    .WaitAsync(run.Cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (run.Cancellation.IsCancellationRequested)
            {
                // A read cannot be interrupted, so it is abandoned. What was read before is still delivered and counted.
            }
        }

        sent.Report(run);
        return 0;
    }

    /// <summary>Null if neither flag is given.</summary>
    private static bool? Choice(Invocation run, Option yes, Option no)
    {
        if (run.Has(yes))
        {
            run.Refuse(yes.Name, no);
            return true;
        }

        return run.Has(no) ? false : null;
    }

    /// <summary>Reads all partitions, because a chosen one may be empty.</summary>
    private static Task<TopicSample> SampleAsync(
        Invocation run, AdminClient admin, TopicDescription topic, ImportOptions choices, InputFormat format)
    {
        bool needsHash = format.MayHaveKeys && choices is { Hashing: null, Partition: null } && topic.Partitions.Length > 1;
        var target = new TopicSample.Target(TopicDescriptionCalls.LeadersOf(topic), topic.Partitions.Length, format.MayHaveKeys, SampleTimeout)
        {
            MayRead = !topic.Denies(AclOperation.Read),
        };
        return needsHash || !choices.IsAllRaw
            ? TopicSample.ReadAsync(admin, target, run.Context.Time, run.Cancellation)
            : Task.FromResult(TopicSample.None);
    }

    private FileStream? OpenFile(Invocation run)
    {
        try
        {
            return run.Get(InputFile) is { } path ? new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"{InputFile.Name}: {run.Get(InputFile)} cannot be read: {e.Message}");
        }
    }

    private KeyHashing? HashingOf(Invocation run) => run.Get(Partitioner) switch
    {
        null => null,
        Murmur2 => KeyHashing.Murmur2,
        Crc32 => KeyHashing.Crc32,
        Fnv1a => KeyHashing.Fnv1a,
        var other => throw new UsageException($"{Partitioner.Name} is '{other}'; it is {Murmur2}, {Crc32} or {Fnv1a}."),
    };

    private InputFormat FormatOf(Invocation run)
    {
        string form = run.Get(Input) ?? InputFormat.Lines;
        Option[] meaningless = form switch
        {
            InputFormat.Lines => [KeepPartitions, ByKey, NewTimestamps, PreferBase64],
            InputFormat.Whole => [KeepPartitions, ByKey, NewTimestamps, PreferBase64, KeyField, TimestampField],
            InputFormat.Json => [KeySeparator, NullMarker, KeyField, TimestampField],
            _ => throw new UsageException($"{Input.Name} is '{form}'; it is lines, whole or json."),
        };
        run.Refuse($"{Input.Name} {form}", meaningless);
        if (run.Has(Partition))
        {
            run.Refuse(Partition.Name, KeepPartitions, ByKey, Partitioner);
        }

        if (run.Has(Key))
        {
            run.Refuse(Key.Name, KeySeparator, KeyField);
        }

        if (!run.Has(TimestampField) && run.Has(TimeZone))
        {
            throw new UsageException($"{TimeZone.Name} needs {TimestampField.Name}.");
        }

        if (!run.Has(TimestampField) && run.Has(KeepTimestamps) && form != InputFormat.Json)
        {
            throw new UsageException($"{KeepTimestamps.Name} needs {TimestampField.Name} or {Input.Name} {InputFormat.Json}.");
        }

        if (run.Get(KeySeparator) is "")
        {
            throw new UsageException($"{KeySeparator.Name} is empty.");
        }

        var headers = run.All(Header).Select(text => text.Split(':', 2) is [[_, ..] name, var value]
            ? new Header(name, Encoding.UTF8.GetBytes(value))
            : throw new UsageException($"{Header.Name} needs a colon after the name, as in source:web."));
        TimeZoneInfo? zone = run.Get(TimeZone) is { } zoneName ? EventTime.ZoneNamed(zoneName) : null;
        return new InputFormat(form, run.Context.Error)
        {
            Key = BytesOf(Key),
            Headers = run.Has(Header) ? new Headers(headers) : null,
            KeySeparator = BytesOf(KeySeparator),
            NullMarker = BytesOf(NullMarker),
            KeyField = FieldOf(run, KeyField) is { } key ? new EventKey(key) : null,
            TimestampField = FieldOf(run, TimestampField) is { } time ? new EventTime(time, zone) : null,
            KeepsBytes = run.Has(Raw),
        };

        byte[]? BytesOf(Option<string?> flag) => run.Get(flag) is { } text ? Encoding.UTF8.GetBytes(text) : null;
    }

    private EventField? FieldOf(Invocation run, Option<string?> flag)
    {
        if (run.Get(flag) is not { } path)
        {
            return null;
        }

        run.Refuse(flag.Name, KeySeparator, NullMarker);
        return new EventField(flag.Name, path);
    }

    private async Task<ProducerOptions> OptionsAsync(Invocation run)
    {
        var properties = Connection.PropertiesOf(run.Parsed);
        properties.Remove("key.serializer");
        properties.Remove("value.serializer");
        properties.Remove("transactional.id");
        properties.TryAdd("client.id", "barnabas-produce");
        properties.TryAdd("batch.size", $"{128 << 10}");

        // The topic's limit decides, so that a large record can be copied.
        properties.TryAdd("max.request.size", $"{32 << 20}");
        if (run.Has(Partitioner))
        {
            properties = properties.Where(static pair => !PartitionerKeys.Contains(pair.Key)).ToDictionary();
        }

        var options = await Connection.ProducerOptionsAsync(properties, run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return options with { Logging = new UnloggedFailures(options.Logging) };
    }

    private static void SendAll(Stream stream, RecordSender sender, InputFormat format, SentRecords sent)
    {
        RecordInput? input = null;
        try
        {
            input = format.Open(stream);
            bool hasMore = true;
            while (hasMore && !sent.HasFailed)
            {
                hasMore = format.SendNext(input, sender, sent);
            }
        }
        catch (Exception e) when (e is FormatException or KafkaException or IOException)
        {
            sent.OnFailure(input?.Line ?? 1, e);
        }
    }
}
