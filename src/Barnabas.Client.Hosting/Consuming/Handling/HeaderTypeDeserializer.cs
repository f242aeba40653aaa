using Barnabas.Client.Records;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>Reads each value with the deserializer of the type that a header names. Thread-safe.</summary>
/// <param name="header">The header's key.</param>
/// <param name="readers">By the header's value.</param>
/// <param name="fallback">For records without the header; null if they are unreadable.</param>
internal sealed class HeaderTypeDeserializer<T>(string header, Dictionary<string, IDeserializer<T?>> readers, IDeserializer<T?>? fallback)
    : IDeserializer<T?>, IWarningDeserializer
{
    private readonly Dictionary<string, IDeserializer<T?>> _withoutAssembly = readers
        .GroupBy(static pair => TypeNames.WithoutAssembly(pair.Key), static pair => pair.Value)
        .Where(static same => same.Count() == 1)
        .ToDictionary(static same => same.Key, static same => same.Single());

    public IDeserializer WarningTo(ILoggerFactory logging, TimeProvider time)
    {
        IDeserializer<T?>? Bind(IDeserializer? reader) => (IDeserializer<T?>?)IWarningDeserializer.Bind(reader, logging, time);
        return new HeaderTypeDeserializer<T>(header, readers.ToDictionary(static pair => pair.Key, pair => Bind(pair.Value)!), Bind(fallback));
    }

    public T? Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers) =>
        isNull ? default : ReaderOf(headers?.GetText(header)).Deserialize(bytes, isNull, new SerializationContext(topic, RecordPart.Value, headers));

    private IDeserializer<T?> ReaderOf(string? name) => name is null
        ? fallback ?? throw new InvalidDataException($"It has no header '{header}' that names its type. To read such records, set a ValueDeserializer.")
        : readers.GetValueOrDefault(name)
            ?? _withoutAssembly.GetValueOrDefault(TypeNames.WithoutAssembly(name))
            ?? throw UnknownType.Failure(name, readers.Keys);
}
