using System.Buffers;
using Barnabas.Client.Configuration;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Records;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Producing;

/// <summary>
/// Serializes a producer's records into a buffer that the calling thread reuses. A record whose asynchronous serializer has to wait keeps its buffer.
/// Thread-safe.
/// </summary>
internal sealed class RecordSerializer<TKey, TValue> : IDisposable
{
    private readonly ThreadLocal<RecordScratch> _scratch = new(static () => new());
    private readonly TimeProvider _time;
    private readonly long _maxBlockMs;
    private readonly ISerializer<TKey>? _keys;
    private readonly ISerializer<TValue>? _values;
    private readonly IAsyncSerializer<TKey>? _asyncKeys;
    private readonly IAsyncSerializer<TValue>? _asyncValues;
    private readonly IRegistryUser? _registryKeys;
    private readonly IRegistryUser? _registryValues;

    /// <exception cref="ClientConfigurationException">
    /// A configured serializer is for another type, or none is configured and there is no built-in one for the type.
    /// </exception>
    public RecordSerializer(ProducerOptions options)
    {
        _time = options.Time;
        _maxBlockMs = Math.Min(options.MaxBlockMs, int.MaxValue);
        ISerializer? keys = IWarningSerializer.Bind(options.KeySerializer, options.Logging);
        ISerializer? values = IWarningSerializer.Bind(options.ValueSerializer, options.Logging);
        _asyncKeys = SchemaRegistryBindings.Connect(keys, options.SchemaRegistry, options) as IAsyncSerializer<TKey>;
        _asyncValues = SchemaRegistryBindings.Connect(values, options.SchemaRegistry, options) as IAsyncSerializer<TValue>;
        _registryKeys = _asyncKeys as IRegistryUser;
        _registryValues = _asyncValues as IRegistryUser;
        _keys = _asyncKeys is null ? BuiltInSerialization.Resolve<TKey>("key.serializer", keys) : null;
        _values = _asyncValues is null ? BuiltInSerialization.Resolve<TValue>("value.serializer", values) : null;
        if (IsAsync)
        {
            _asyncKeys ??= new SyncAdapter<TKey>(_keys!);
            _asyncValues ??= new SyncAdapter<TValue>(_values!);
        }
    }

    private bool IsAsync => _keys is null || _values is null;

    /// <summary>Serializes a record.</summary>
    /// <param name="record">The record to send.</param>
    /// <param name="cancellation">Passed to asynchronous serializers.</param>
    /// <param name="serializing">
    /// Completes when the record is serialized. If it is already complete, the buffer belongs to the calling thread, and the caller returns it by clearing
    /// <see cref="RecordScratch.IsInUse"/>; otherwise it belongs to the record.
    /// </param>
    public RecordScratch Serialize(ProducerRecord<TKey, TValue> record, CancellationToken cancellation, out ValueTask serializing)
    {
        RecordScratch scratch = _scratch.Value!;
        if (scratch.IsInUse)
        {
            scratch = new();
        }

        scratch.IsInUse = true;
        long timestamp = record.Timestamp ?? _time.GetUtcNow().ToUnixTimeMilliseconds();
        try
        {
            serializing = default;
            if (IsAsync)
            {
                if (_registryKeys?.Changes(record.Headers) == true || _registryValues?.Changes(record.Headers) == true)
                {
                    record = record with { Headers = new(record.Headers ?? []) };
                }

                serializing = scratch.EncodeAsync(record, timestamp, _asyncKeys!, _asyncValues!, cancellation);
                if (!serializing.IsCompleted && _scratch.Value == scratch)
                {
                    _scratch.Value = new();
                }
            }
            else
            {
                scratch.Encode(record, timestamp, _keys!, _values!);
            }

            return scratch;
        }
        catch
        {
            scratch.IsInUse = false;
            throw;
        }
    }

    /// <summary>Like <see cref="Serialize"/>, but blocks for an asynchronous serializer. The caller returns the buffer.</summary>
    /// <exception cref="KafkaTimeoutException">The serializer has waited for <c>max.block.ms</c>.</exception>
    public RecordScratch SerializeNow(ProducerRecord<TKey, TValue> record, CancellationToken cancellation)
    {
        RecordScratch scratch = Serialize(record, cancellation, out ValueTask serializing);
        if (serializing.IsCompletedSuccessfully)
        {
            return scratch;
        }

        Task waiting = serializing.AsTask();
        try
        {
            using var loan = new ThreadLoan();
            waiting.WaitAsync(TimeSpan.FromMilliseconds(_maxBlockMs), _time, cancellation).GetAwaiter().GetResult();
            return scratch;
        }
        catch (TimeoutException late) when (!waiting.IsCompleted)
        {
            throw new KafkaTimeoutException($"The serializer for {record.Topic} has waited for max.block.ms, which is {_maxBlockMs}.", late);
        }
        finally
        {
            scratch.IsInUse = waiting.IsCompletedSuccessfully;
        }
    }

    public void Dispose() => _scratch.Dispose();

    /// <summary>Adapts a synchronous serializer if the one for the other part of the record is asynchronous.</summary>
    private sealed class SyncAdapter<T>(ISerializer<T> inner) : IAsyncSerializer<T>
    {
        public bool IsNull(T value) => inner.IsNull(value);

        public ValueTask SerializeAsync(T value, IBufferWriter<byte> target, SerializationContext context, CancellationToken cancellation)
        {
            inner.Serialize(value, target, context);
            return ValueTask.CompletedTask;
        }
    }
}
