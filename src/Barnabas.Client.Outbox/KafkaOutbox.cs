using System.Buffers;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Barnabas.Client.Configuration;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Outbox.Relaying;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Records;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Barnabas.Client.Telemetry;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox;

/// <summary>
/// Adds records to a <see cref="DbContext"/>, so that they are saved in the same transaction as its other changes. A relay sends them once that transaction has
/// committed. One instance serves a whole application. Thread-safe.
/// </summary>
public sealed class KafkaOutbox<TKey, TValue>
{
    private readonly SerializerPair _given;

    /// <summary>By application, because tests share an outbox among hosts with different registries.</summary>
    private readonly ConditionalWeakTable<IServiceScopeFactory, SerializerPair> _bound = [];

    /// <param name="keySerializer">Null for the built-in serializer of <typeparamref name="TKey"/>.</param>
    /// <param name="valueSerializer">Null for the built-in serializer of <typeparamref name="TValue"/>.</param>
    /// <exception cref="ClientConfigurationException">A serializer is for another type, or is missing for a type that has no built-in one.</exception>
    public KafkaOutbox(ISerializer? keySerializer = null, ISerializer? valueSerializer = null)
    {
        _given = new SerializerPair(Resolve<TKey>(nameof(keySerializer), keySerializer), Resolve<TValue>(nameof(valueSerializer), valueSerializer));
        (keySerializer as IDeferringSerializer)?.ShareRegistry();
        (valueSerializer as IDeferringSerializer)?.ShareRegistry();
    }

    /// <summary>
    /// Serializes a record at once, so an id that the database generates must have been saved already, and adds it to the context.
    /// Nothing is written before <c>SaveChanges</c>. The record gets the header <c>outbox.id</c>, a GUID by
    /// which consumers can recognize duplicates, the current trace context, and the current time unless it has a timestamp.
    /// </summary>
    /// <remarks>
    /// The record keeps its partition, timestamp and headers. If a schema registry is unavailable, the relay adds the schema's id.
    /// </remarks>
    /// <param name="context">Its model must have the outbox: see <see cref="KafkaOutboxModelBuilderExtensions.AddKafkaOutbox"/>.</param>
    /// <param name="record">The record to send.</param>
    /// <param name="cancellation">Passed to asynchronous serializers.</param>
    /// <exception cref="KafkaException">The record's topic name, partition or timestamp is invalid.</exception>
    /// <exception cref="InvalidOperationException">
    /// The model has no outbox or lets the application generate its ids, or the context has records of a transaction that was rolled back.
    /// </exception>
    public async ValueTask AddAsync(DbContext context, ProducerRecord<TKey, TValue> record, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(record);
        record.Check();
        IServiceProvider? services = context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.ApplicationServiceProvider;
        DateTimeOffset now = (services?.GetService<TimeProvider>() ?? TimeProvider.System).GetUtcNow();

        Headers headers = new(record.Headers ?? []);
        if (Activity.Current is { } activity && RecordTraceContext.Read(headers) is null)
        {
            headers = RecordTraceContext.Write(activity, headers);
        }

        headers.Set(SavePlace.IdHeader, SavePlace.NextId(context, now).ToString());
        var (keys, values) = SerializersOf(services);
        var (key, keyNote) = await SerializeAsync(keys, record.Key, new(record.Topic, RecordPart.Key, headers), cancellation).ConfigureAwait(false);
        var (value, valueNote) = await SerializeAsync(values, record.Value, new(record.Topic, RecordPart.Value, headers), cancellation).ConfigureAwait(false);
        long nowMs = now.ToUnixTimeMilliseconds();
        var bytes = new ProducerRecord<byte[]?, byte[]?>(
            record.Topic, record.Partition is >= 0 ? record.Partition : null, record.Timestamp ?? nowMs, key, value, headers);
        PendingRecords.Add(context, () => RecordTable.Add(context, bytes, new SchemaNotes(keyNote, valueNote), nowMs));
        foreach (RelayWakeup wakeup in ContextRelays.WakeupsOf(services, context))
        {
            wakeup.SignalWhenSaved(context);
        }
    }

    /// <summary>A serializer without a schema registry of its own gets the application's, and warns in its log.</summary>
    private SerializerPair SerializersOf(IServiceProvider? services)
    {
        bool usesRegistry = _given.Keys is IRegistryUser || _given.Values is IRegistryUser;
        if (services is null || (!usesRegistry && _given.Keys is not IWarningSerializer && _given.Values is not IWarningSerializer))
        {
            return _given;
        }

        return services.GetService<IServiceScopeFactory>() is not { } application ? _given : _bound.GetValue(application, _ =>
        {
            SerializerPair warning = services.GetService<ILoggerFactory>() is { } logging
                ? new SerializerPair(IWarningSerializer.Bind(_given.Keys, logging)!, IWarningSerializer.Bind(_given.Values, logging)!)
                : _given;
            if (!usesRegistry)
            {
                return warning;
            }

            var options = ClientDefaults.Producer(services, section: null);
            ISerializer Bind(ISerializer given) => SchemaRegistryBindings.Connect(given, options.SchemaRegistry, options)!;
            return new SerializerPair(Bind(warning.Keys), Bind(warning.Values));
        });
    }

    private static ISerializer Resolve<T>(string name, ISerializer? configured) =>
        configured is IAsyncSerializer<T> ? configured : BuiltInSerialization.Resolve<T>(name, configured);

    private static async ValueTask<(byte[]? Bytes, string? Note)> SerializeAsync<T>(
        ISerializer serializer, T value, SerializationContext context, CancellationToken cancellation)
    {
        var bytes = new ArrayBufferWriter<byte>();
        if (serializer is IDeferringSerializer<T> deferring && value is not null)
        {
            string? note = await deferring.SerializeOrDeferAsync(value, bytes, context, cancellation).ConfigureAwait(false);
            return (bytes.WrittenSpan.ToArray(), note);
        }

        if (serializer is IAsyncSerializer<T> asynchronous)
        {
            if (asynchronous.IsNull(value))
            {
                return default;
            }

            await asynchronous.SerializeAsync(value, bytes, context, cancellation).ConfigureAwait(false);
        }
        else
        {
            var synchronous = (ISerializer<T>)serializer;
            if (synchronous.IsNull(value))
            {
                return default;
            }

            synchronous.Serialize(value, bytes, context);
        }

        return (bytes.WrittenSpan.ToArray(), null);
    }

    private sealed record SerializerPair(ISerializer Keys, ISerializer Values);
}
