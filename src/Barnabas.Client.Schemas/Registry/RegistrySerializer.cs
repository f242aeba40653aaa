using System.Buffers;
using Barnabas.Client.Configuration;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Errors;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Schemas.Registry;

/// <summary>Writes a value with the id of its schema. Only the first records of each topic and schema wait for the registry. Thread-safe.</summary>
internal sealed class RegistrySerializer<T> : IAsyncSerializer<T?>, IRegistryUser, IWarningSerializer, IDeferringSerializer<T>
{
    private const int MaxSearchedVersions = 100;

    /// <summary>An outbox waits this long for a registry that is not known to be down, so that a refused schema fails the save.</summary>
    private static readonly TimeSpan MaxOutboxWait = TimeSpan.FromSeconds(2);

    private readonly IWritingFormat<T> _format;
    private readonly RegistryConnection? _registry;
    private readonly FetchCache<(string Topic, RecordPart Part, LocalSchema<T> Schema), Registration> _registrations;
    private RuleWarnings _warnings = RuleWarnings.Unlogged;
    private volatile bool _isDown;

    public RegistrySerializer(IWritingFormat<T> format, SchemaRegistryOptions? options, TimeProvider? time = null)
    {
        _format = format;
        _registry = options is null ? null : new(options, time ?? TimeProvider.System);
        _registrations = new(key => FetchAsync(key.Topic, key.Part, key.Schema));
    }

    private bool IsOfClient { get; init; }

    private RegistryConnection Registry => _registry ?? throw RegistryConnection.Missing();

    public object For(SchemaRegistryOptions registry, TimeProvider time) =>
        _registry is null ? new RegistrySerializer<T>(_format, registry, time) { _warnings = _warnings, IsOfClient = true } : this;

    /// <summary>The copy shares the known schemas, as clients do that are given the same serializer.</summary>
    public ISerializer WarningTo(ILoggerFactory logging)
    {
        var copy = (RegistrySerializer<T>)MemberwiseClone();
        copy._warnings = new RuleWarnings(logging);
        return copy;
    }

    public bool Changes(Headers? headers) =>
        Registry.Options.SchemaIdInHeader || (Framing.Find(headers, SchemaHeaders.Key) ?? Framing.Find(headers, SchemaHeaders.Value)) is not null;

    public ValueTask SerializeAsync(T? value, IBufferWriter<byte> target, SerializationContext context, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(value);
        LocalSchema<T> schema = SchemaOf(value, context);
        ValueTask<Registration> fetching = _registrations.GetAsync((context.Topic, context.Part, schema));
        if (fetching.IsCompletedSuccessfully && fetching.Result is { Convert: null } known)
        {
            WriteId(known, target, context);
            schema.Write(value, target);
            return default;
        }

        // The value is written before the wait, because the application may change it as soon as the send has returned its task.
        ArrayBufferWriter<byte> payload = new();
        schema.Write(value, payload);
        return FinishAsync(fetching, payload.WrittenMemory, target, context, cancellation);
    }

    public void ShareRegistry()
    {
        if (_registry is not null)
        {
            DeferredNote.OwnRegistries[_registry.Address] = _registry.Options;
        }
    }

    public async ValueTask<string?> SerializeOrDeferAsync(T value, IBufferWriter<byte> target, SerializationContext context, CancellationToken cancellation)
    {
        LocalSchema<T> schema = SchemaOf(value, context);
        ArrayBufferWriter<byte> payload = new();
        schema.Write(value, payload);
        Task<Registration> fetching = _registrations.GetAsync((context.Topic, context.Part, schema)).AsTask();
        if (!fetching.IsCompletedSuccessfully && !await IsAnsweredAsync(fetching, cancellation).ConfigureAwait(false))
        {
            target.Write(payload.WrittenSpan);
            var settings = SchemaRegistryBindings.WritingOf(Registry.Options);
            return new DeferredNote(_format.Type, schema.Saved, settings, IsOfClient ? null : Registry.Address).Print();
        }

        await FinishAsync(new ValueTask<Registration>(fetching), payload.WrittenMemory, target, context, cancellation).ConfigureAwait(false);
        return null;
    }

    /// <summary>Adds the id to a payload that <see cref="SerializeOrDeferAsync"/> has left without one.</summary>
    public ValueTask CompleteAsync(
        LocalSchema<T> schema, byte[] payload, IBufferWriter<byte> target, SerializationContext context, CancellationToken cancellation) =>
        FinishAsync(_registrations.GetAsync((context.Topic, context.Part, schema)), payload, target, context, cancellation);

    private LocalSchema<T> SchemaOf(T value, SerializationContext context) =>
        context.Part == RecordPart.Key ? _format.SchemaOf(value).ForKeys : _format.SchemaOf(value);

    /// <summary>Whether the registry has accepted or refused the schema in time. The fetch goes on, and its end shows that an outage is over.</summary>
    private async Task<bool> IsAnsweredAsync(Task fetching, CancellationToken cancellation)
    {
        TimeSpan wait = _isDown ? TimeSpan.Zero : MaxOutboxWait;
        try
        {
            return await WatchAsync().WaitAsync(wait, Registry.Time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _isDown = !fetching.IsCompleted || _isDown;
            return false;
        }

        async Task<bool> WatchAsync()
        {
            await fetching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool isAnswered = fetching.Exception?.InnerException is not SchemaRegistryUnavailableException;
            _isDown = !isAnswered;
            return isAnswered;
        }
    }

    private async ValueTask FinishAsync(
        ValueTask<Registration> fetching, ReadOnlyMemory<byte> payload, IBufferWriter<byte> target, SerializationContext context,
            CancellationToken cancellation)
    {
        Registration registration = fetching.IsCompletedSuccessfully ? fetching.Result : await fetching.AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        WriteId(registration, target, context);
        if (registration.Convert is null)
        {
            target.Write(payload.Span);
            return;
        }

        try
        {
            registration.Convert(payload, target);
        }
        catch (InvalidPayloadException e)
        {
            throw new KafkaException(ErrorCode.InvalidRecord, $"The record does not fit the latest version of {registration.Subject}: {e.Message}", e);
        }
    }

    private void WriteId(Registration registration, IBufferWriter<byte> target, SerializationContext context)
    {
        _warnings.OnWritten(context.Topic, registration.SkippedRules);

        // Readers prefer the header, so one that was passed on from a consumed record would name the wrong schema.
        string header = Framing.HeaderName(context.Part);
        if (Framing.Find(context.Headers, header) is not null)
        {
            context.Headers!.Remove(header);
        }

        if (Registry.Options.SchemaIdInHeader)
        {
            (context.Headers ?? throw new ArgumentException("schema.id.in.header needs a context with headers.", nameof(context))).Add(header, registration.Id);
        }
        else
        {
            target.Write(registration.Id);
        }
    }

    private Task<Registration> FetchAsync(string topic, RecordPart part, LocalSchema<T> schema)
    {
        SchemaRegistryOptions options = Registry.Options;
        string subject = options.SubjectOf(topic, part, schema.RecordName) ?? throw new ClientConfigurationException(
            $"A {typeof(T).Name} has no record name: set {(part == RecordPart.Key ? "key" : "value")}.subject.name.strategy to TopicNameStrategy.");
        if (options.UseLatestVersion)
        {
            return Registry.FetchAsync($"use the latest version of {subject}", cancellation => FetchLatestAsync(subject, schema, cancellation));
        }

        string action = options.AutoRegisterSchemas ? $"register a schema for {subject}" : $"find the schema for {subject} (auto.register.schemas is false)";
        return Registry.FetchAsync(action, async cancellation =>
        {
            await new RuleCheck(Registry.Client, subject, cancellation).CheckLatestAsync().ConfigureAwait(false);

            // The id is part of a key, so a new one would move every key to another partition.
            if (part == RecordPart.Key && await KeepEarlierAsync(subject, schema, cancellation).ConfigureAwait(false) is { } earlier)
            {
                return earlier;
            }

            if (options.AutoRegisterSchemas && schema.AllowsAnything)
            {
                await RefuseErasingAsync(subject, schema, cancellation).ConfigureAwait(false);
            }

            SchemaSource source = await schema.DescribeAsync(Registry, cancellation).ConfigureAwait(false);
            try
            {
                return await FindAsync(subject, schema, source, cancellation).ConfigureAwait(false);
            }
            catch (RegistryException e) when (e.IsAboutText && schema.HasOtherTexts)
            {
                if (await SearchAsync(subject, schema, cancellation).ConfigureAwait(false) is { } found)
                {
                    return found;
                }

                throw;
            }
        });
    }

    /// <summary>A registry takes a schema that allows anything for a compatible change, and then refuses every narrower version.</summary>
    private async Task RefuseErasingAsync(string subject, LocalSchema<T> schema, CancellationToken cancellation)
    {
        if (!await HasPresentAsync(subject, schema, cancellation).ConfigureAwait(false)
            && !schema.MayFollow(await LatestAsync().ConfigureAwait(false)))
        {
            throw new InvalidSchemaException($"The schema of {schema.RecordName} allows anything, so the subject would check no record. "
                + "Send a class with properties, or set use.latest.version to write with the subject's own schema.");
        }

        async Task<SchemaSource?> LatestAsync()
        {
            try
            {
                return (await Registry.Client.GetVersionAsync(subject, RegistryClient.Latest, cancellation).ConfigureAwait(false)).Source;
            }
            catch (RegistryException e) when (e.IsNotFound)
            {
                return null;
            }
        }
    }

    /// <summary>Registers a text that stands for the schema, or only looks it up.</summary>
    private async Task<Registration> FindAsync(string subject, LocalSchema<T> schema, SchemaSource source, CancellationToken cancellation)
    {
        SchemaRegistryOptions options = Registry.Options;
        var (id, guid, stored) = await Registry.Client
            .FindAsync(subject, source, options.AutoRegisterSchemas, options.NormalizeSchemas, cancellation).ConfigureAwait(false);
        DataRule[] skipped = await new RuleCheck(Registry.Client, subject, cancellation)
            .CheckAsync(new SchemaId(id), stored).ConfigureAwait(false);
        return new Registration(subject, Encode(id, guid, schema.MessageIndexes), null, skipped);
    }

    /// <summary>
    /// The schema of an earlier release, if any subject has it: topics that are joined need the same id in their keys.
    /// A subject that has only the present schema keeps that, or its own keys would move.
    /// </summary>
    private async Task<Registration?> KeepEarlierAsync(string subject, LocalSchema<T> schema, CancellationToken cancellation)
    {
        if (schema.Earlier is not { } earlier)
        {
            return null;
        }

        Registration? found = await SearchAsync(subject, schema, cancellation).ConfigureAwait(false);
        if (found is not null || !Registry.Options.AutoRegisterSchemas
            || await HasPresentAsync(subject, schema, cancellation).ConfigureAwait(false)
            || !await SchemaSearch.MayExistAsync(Registry.Client, subject, earlier.Type, schema.StandsFor, cancellation).ConfigureAwait(false))
        {
            return found;
        }

        try
        {
            return await FindAsync(subject, schema, earlier, cancellation).ConfigureAwait(false);
        }
        catch (RegistryException e) when (e.IsAboutText)
        {
            // The earlier release could not write to this topic either.
            return null;
        }
    }

    private async Task<bool> HasPresentAsync(string subject, LocalSchema<T> schema, CancellationToken cancellation)
    {
        SchemaSource source = await schema.DescribeAsync(Registry, cancellation).ConfigureAwait(false);
        try
        {
            await Registry.Client.LookUpAsync(subject, source, Registry.Options.NormalizeSchemas, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (RegistryException e) when (e.IsNotFound)
        {
            return false;
        }
    }

    /// <summary>Finds the version that the schema stands for, although the registry sees a difference.</summary>
    private async Task<Registration?> SearchAsync(string subject, LocalSchema<T> schema, CancellationToken cancellation)
    {
        int[] numbers = await Registry.Client.ListVersionsAsync(subject, cancellation).ConfigureAwait(false);
        foreach (int number in numbers.OrderDescending().Take(MaxSearchedVersions))
        {
            RemoteVersion version = await Registry.Client.GetVersionAsync(subject, number, cancellation).ConfigureAwait(false);
            RemoteSchema registered = await Registry.Client.GetAsync(version, cancellation).ConfigureAwait(false);
            try
            {
                if (version.Source.Type == _format.Type && schema.Contradicts(registered))
                {
                    // An older version that says less must not let the schema in.
                    return null;
                }

                if (version.Source.Type == _format.Type && schema.StandsFor(registered))
                {
                    DataRule[] skipped = await CheckRulesAsync(version, cancellation).ConfigureAwait(false);
                    return new Registration(subject, Encode(version.Id, version.Guid, schema.MessageIndexes), null, skipped);
                }
            }
            catch (InvalidSchemaException)
            {
                // A version that cannot be parsed is not the one, and the caller reports the registry's refusal.
            }
        }

        return null;
    }

    private async Task<Registration> FetchLatestAsync(string subject, LocalSchema<T> schema, CancellationToken cancellation)
    {
        RemoteVersion latest = await Registry.Client.GetVersionAsync(subject, RegistryClient.Latest, cancellation).ConfigureAwait(false);
        DataRule[] skipped = await CheckRulesAsync(latest, cancellation).ConfigureAwait(false);
        if (latest.Source.Type != _format.Type)
        {
            throw new InvalidSchemaException($"Its type is {latest.Source.Type}, but the serializer writes {_format.Type}.");
        }

        var (indexes, convert) = schema.AdaptTo(await Registry.Client.GetAsync(latest, cancellation).ConfigureAwait(false));
        return new(subject, Encode(latest.Id, latest.Guid, indexes), convert, skipped);
    }

    private Task<DataRule[]> CheckRulesAsync(RemoteVersion version, CancellationToken cancellation) =>
        new RuleCheck(Registry.Client, version.Subject, cancellation).CheckAsync(version.Source);

    private byte[] Encode(int id, Guid? guid, byte[] messageIndexes)
    {
        SchemaId chosen = !Registry.Options.SchemaIdInHeader ? new(id) : new(guid
            ?? throw new ClientConfigurationException("schema.id.in.header is true, but the schema registry is too old to have GUIDs: set it to false."));
        return [.. chosen.ToArray(), .. messageIndexes];
    }

    /// <summary><paramref name="Id"/> is the whole prefix, or the header's value.</summary>
    private sealed record Registration(string Subject, byte[] Id, PayloadConversion? Convert, DataRule[] SkippedRules);
}
