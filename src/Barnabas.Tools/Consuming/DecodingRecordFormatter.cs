using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Serialization;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;
using Barnabas.Tools.Running;
using Barnabas.Tools.Schemas;

namespace Barnabas.Tools.Consuming;

/// <summary>
/// Decodes the keys and values that are printed and have a schema id, and passes them on as JSON. A key or value for which the properties name a deserializer
/// is left to that. Owned by one loop.
/// </summary>
internal sealed class DecodingRecordFormatter : IRecordFormatter, IDisposable
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly IRecordFormatter _inner;
    private readonly ToolRegistry _registry;
    private readonly CancellationToken _cancellation;
    private readonly bool _decodesKeys;
    private readonly bool _decodesValues;
    private readonly bool _requiresIds;
    private readonly string? _idSeparator;
    private readonly ArrayBufferWriter<byte> _json = new();
    private readonly TextWriter _error;
    private bool _hasWarned;

    /// <remarks>With <c>requiresIds</c>, a value without a schema id is an error, as it is for Confluent's formatters.</remarks>
    public DecodingRecordFormatter(
        IRecordFormatter inner, IReadOnlyDictionary<string, string> properties, bool requiresIds, SchemaRegistryOptions fallback, Invocation run)
    {
        bool Flag(string key, bool standard) => properties.GetValueOrDefault(key)?.Trim().Equals("true", StringComparison.OrdinalIgnoreCase) ?? standard;
        bool isJson = inner is JsonRecordFormatter;
        _inner = inner;
        _requiresIds = requiresIds;
        _registry = new(properties, fallback, run.Context.Time);
        _error = run.Context.Error;
        _cancellation = run.Cancellation;
        _decodesKeys = (isJson || Flag("print.key", false)) && !properties.ContainsKey("key.deserializer");
        _decodesValues = (isJson || Flag("print.value", true)) && !properties.ContainsKey("value.deserializer");
        _idSeparator = !isJson && Flag("print.schema.ids", false) ? properties.GetValueOrDefault("schema.id.separator", "\t") : null;
    }

    public void Write(ConsumerRecord<byte[]?, byte[]?> record, ArrayBufferWriter<byte> output)
    {
        byte[]? key = _decodesKeys ? Decode(record, isKey: true) : null;
        byte[]? value = _decodesValues ? Decode(record, isKey: false) : null;
        var decoded = record.With(key ?? record.Key, value ?? record.Value, record.Headers);
        if (_inner is JsonRecordFormatter json)
        {
            json.Write(decoded, output, isKeyJson: key is not null, isValueJson: value is not null);
        }
        else
        {
            _inner.Write(decoded, output);
        }
    }

    public void Dispose() => _registry.Dispose();

    /// <summary>Null if there is nothing to decode.</summary>
    private byte[]? Decode(ConsumerRecord<byte[]?, byte[]?> record, bool isKey)
    {
        if ((isKey ? record.Key : record.Value) is not { } bytes)
        {
            return null;
        }

        if (!FramedData.TryRead(bytes, record.Headers.LastOrDefault(header => header.Key == SchemaHeaders.Name(isKey)).Value, out FramedData framed))
        {
            return isKey || !_requiresIds ? null : throw new FormatException("Its value has no schema id.");
        }

        SchemaId id = framed.Id;

        // Ids begin with 1. Every small big-endian long would name the id 0.
        if (!_requiresIds && id is { IsGuid: false, Id: <= 0 })
        {
            return null;
        }

        _json.ResetWrittenCount();
        try
        {
            var fetching = _registry.Client.GetAsync(id, record.Topic + (isKey ? "-key" : "-value"), _cancellation);
            RemoteSchema schema = fetching.IsCompletedSuccessfully ? fetching.Result : Blocking.Wait(fetching.AsTask);
            using Utf8JsonWriter writer = new(_json, Options);
            schema.Parsed.Decode(framed.Payload(), writer);
        }
        catch (RegistryException e) when (e.IsNotFound && !_requiresIds)
        {
            // Any binary data can begin like a prefix.
            if (!_hasWarned)
            {
                _hasWarned = true;
                _error.WriteLine($"Offset {record.Offset} of {record.TopicPartition} seems to name the schema {id}, "
                    + "which the registry lacks. Such records are printed as they are.");
            }

            return null;
        }
        catch (RegistryException e) when (!e.IsAboutSchema)
        {
            throw new ToolException(e.Message, e);
        }
        catch (Exception e) when (e is RegistryException or InvalidSchemaException or InvalidPayloadException)
        {
            string advice = isKey ? " If keys have no schema, set key.deserializer." : "";
            throw new FormatException($"Its {(isKey ? "key" : "value")} cannot be decoded with the schema {id}: {e.Message.TrimEnd('.')}.{advice}", e);
        }

        if (_idSeparator is not null)
        {
            Encoding.UTF8.GetBytes(_idSeparator + id, _json);
        }

        return _json.WrittenSpan.ToArray();
    }
}
