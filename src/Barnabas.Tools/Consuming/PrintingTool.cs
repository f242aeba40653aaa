using System.CommandLine;
using Barnabas.Client.Serialization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.Tools.Schemas;

namespace Barnabas.Tools.Consuming;

/// <summary>What the console consumer and the console share consumer have in common: formatters, limits and the client's properties.</summary>
internal abstract class PrintingTool : Tool
{
    private protected abstract Option<string?> Group { get; }

    /// <summary>The deprecated name of --command-config, which Kafka's two tools spell differently.</summary>
    private protected abstract Option<string?> OldConfig { get; }

    private protected Connection Connection => field ??= new()
    {
        CommandConfig = Flags.Text("--command-config", "file", "A file of consumer properties; --command-property overrides it."),
        WaitMs = parsed => parsed.GetValue(TimeoutMs) is >= 0 and var ms ? ms : null,
    };

    private protected Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "What to read.");

    private protected Option<int?> MaxMessages { get; } = Flags.Number("--max-messages", "n", "Stops after this many records.");

    private protected Option<long?> TimeoutMs { get; } = Flags.LongNumber("--timeout-ms", "ms", "Stops if no record arrives for this long.");

    private protected Option<string[]> FormatterProperties { get; } = Flags.Texts(
        "--formatter-property",
        "key=value",
        "What is printed: print.key, print.value, print.timestamp, print.partition, print.offset, print.delivery, print.epoch, print.headers (true or false),"
        + " key.separator, line.separator, headers.separator, null.literal, key.deserializer, value.deserializer, headers.deserializer."
        + " With schema.registry.url, records are decoded by their schema ids.");

    private protected Option<string?> FormatterConfig { get; } =
        Flags.Text("--formatter-config", "file", "A file of formatter properties; --formatter-property overrides it.");

    private protected Option<string?> Formatter { get; } = Flags.Text(
        "--formatter",
        "class",
        "Kafka's name of a formatter: DefaultMessageFormatter, LoggingMessageFormatter, NoOpMessageFormatter,"
        + " or for internal topics OffsetsMessageFormatter, GroupMetadataMessageFormatter and others.");

    private protected Option<string?> KeyDeserializer { get; } =
        Flags.Text("--key-deserializer", "class", "Kafka's name of a deserializer, for example org.apache.kafka.common.serialization.LongDeserializer.");

    private protected Option<string?> ValueDeserializer { get; } = Flags.Text("--value-deserializer", "class", "The same for the value.");

    private protected Option<string[]> CommandProperties { get; } =
        Flags.Texts("--command-property", "key=value", "A consumer property, for example fetch.max.wait.ms=100.");

    private protected Option<bool> SystestEvents { get; } = Flags.Switch("--enable-systest-events", "Prints shutdown_complete at the end.");

    private protected Option<string[]> OldProperties { get; } = Flags.Texts("--property", "key=value", "Deprecated: --formatter-property is the newer name.");

    private protected Option<string[]> OldConsumerProperties { get; } =
        Flags.Texts("--consumer-property", "key=value", "Deprecated: --command-property is the newer name.");

    /// <summary>The number of records after which to stop, or -1.</summary>
    private protected int MaxMessagesOf(Invocation run) => run.Get(MaxMessages) ?? -1;

    private protected TimeSpan? IdleTimeoutOf(Invocation run) => run.Get(TimeoutMs) is { } ms and >= 0 ? TimeSpan.FromMilliseconds(ms) : null;

    /// <summary>Checks the flags that shape the output, before the tool connects.</summary>
    private protected (IRecordFormatter Formatter, Dictionary<string, string> Properties) OutputOf(Invocation run)
    {
        DeprecatedFlags.Warn(run, (OldProperties, FormatterProperties), (OldConsumerProperties, CommandProperties), (OldConfig, Connection.CommandConfig));
        var properties = FormatterPropertiesOf(run);
        return (FormatterOf(run, properties), properties);
    }

    /// <summary>Runs <paramref name="loop"/> with the formatter, which first decodes records by their schemas if that was requested.</summary>
    private protected async Task<int> PrintAsync(
        Invocation run,
        (IRecordFormatter Formatter, Dictionary<string, string> Properties) output,
        SchemaRegistryOptions registry,
        Func<IRecordFormatter, Task<int>> loop)
    {
        bool requiresIds = SchemaProperties.TypeOfClass(run.Get(Formatter), "MessageFormatter") is not null;
        bool usesSchemas = requiresIds || SchemaProperties.AreUsed(output.Properties);
        registry = Connection.RegistryFor(run.Parsed, output.Properties, registry);
        using var schemas = usesSchemas
            ? new ToolRegistry(ToolRegistry.Connect(output.Properties, registry, Connection.PropertiesOf(run.Parsed), run.Context.Time))
            : null;
        var decoding = usesSchemas ? new DecodingRecordFormatter(output.Formatter, output.Properties, requiresIds, () => schemas, run) : null;
        int code = await loop(decoding ?? output.Formatter).ConfigureAwait(false);
        if (run.Has(SystestEvents))
        {
            run.Out.WriteLine("shutdown_complete");
        }

        return code;
    }

    /// <summary>The properties of the file and the flags. They have a <c>group.id</c> only if the user named a group.</summary>
    private protected Dictionary<string, string> ClientProperties(Invocation run)
    {
        var properties = Connection.PropertiesOf(run.Parsed, OldConfig);
        string? fromFile = properties.GetValueOrDefault("group.id");
        var given = ClientSettings.Parse(CommandProperties.Name, [.. run.All(OldConsumerProperties), .. run.All(CommandProperties)]);
        string[] groups = [.. new[] { run.Get(Group), fromFile, given.GetValueOrDefault("group.id") }.OfType<string>().Distinct()];
        if (groups.Length > 1)
        {
            throw new UsageException(
                $"The group ids provided in different places do not match: {string.Join(", ", groups.Select(static group => $"'{group}'"))}.");
        }

        foreach (var (key, value) in given)
        {
            properties[key] = value;
        }

        properties.Remove("bootstrap.servers");
        properties.Remove("key.deserializer");
        properties.Remove("value.deserializer");
        if (groups is [var named])
        {
            properties["group.id"] = named;
        }

        return properties;
    }

    private Dictionary<string, string> FormatterPropertiesOf(Invocation run)
    {
        var properties = run.Get(FormatterConfig) is { } file ? PropertiesText.Load(FormatterConfig.Name, file) : new(StringComparer.Ordinal);
        if (run.Get(KeyDeserializer) is { } key)
        {
            properties["key.deserializer"] = key;
        }

        if (run.Get(ValueDeserializer) is { } value)
        {
            properties["value.deserializer"] = value;
        }

        foreach (var (name, text) in KeyValuePairs.Parse(FormatterProperties.Name, [.. run.All(OldProperties), .. run.All(FormatterProperties)]))
        {
            properties[name] = text;
        }

        return ClientSettings.OfFormat(properties);
    }

    private IRecordFormatter FormatterOf(Invocation run, Dictionary<string, string> properties)
    {
        if (run.Results.Form == OutputForm.Json)
        {
            return new JsonRecordFormatter(properties, run.Context.IsTerminal);
        }

        string formatter = run.Get(Formatter) ?? "DefaultMessageFormatter";
        string simple = formatter[(formatter.LastIndexOfAny(['.', '$']) + 1)..];
        return simple switch
        {
            "DefaultMessageFormatter" => new RecordFormatter(properties),
            "LoggingMessageFormatter" => new LoggingRecordFormatter(properties, run.Context.Error),
            "NoOpMessageFormatter" => new SilentRecordFormatter(),
            _ when SchemaProperties.TypeOfClass(simple, "MessageFormatter") is not null => new RecordFormatter(properties),
            _ => CoordinatorRecordFormatter.Find(simple)
                ?? throw new UsageException(
                    $"--formatter is '{formatter}': Java classes cannot be loaded here; use one of DefaultMessageFormatter, LoggingMessageFormatter," +
                    " NoOpMessageFormatter, and for internal topics" +
                    " OffsetsMessageFormatter, GroupMetadataMessageFormatter, TransactionLogMessageFormatter and ShareGroupStateMessageFormatter."),
        };
    }
}
