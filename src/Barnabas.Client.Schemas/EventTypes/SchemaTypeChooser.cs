using System.Text.Json;
using Barnabas.Client.Errors;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Client.Serialization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Client.Schemas.EventTypes;

/// <summary>Collects the types, the log and the registry of a client, which then reads with <see cref="SchemaTypeReading{T}"/>. Immutable.</summary>
internal sealed class SchemaTypeChooser<T>(IReadOnlyList<Type> given, JsonSerializerOptions? json, ILoggerFactory? log = null)
    : IAsyncDeserializer<T?>, ITypeChooser, IWarningDeserializer, IRegistryUser
    where T : class
{
    public IDeserializer Among(IReadOnlyList<Type> types) =>
        new SchemaTypeChooser<T>([.. given.Union(types.Where(type => !type.IsAbstract || !given.Any(type.IsAssignableFrom)))], json, log);

    public IDeserializer WarningTo(ILoggerFactory logging, TimeProvider time) => new SchemaTypeChooser<T>(given, json, logging);

    public object For(SchemaRegistryOptions registry, TimeProvider time)
    {
        ILoggerFactory logging = log ?? NullLoggerFactory.Instance;
        return new RegistryDeserializer<T>(new SchemaTypeReading<T>(given, json), registry, time).WarningTo(logging, time);
    }

    public ValueTask<T?> DeserializeAsync(ReadOnlyMemory<byte> bytes, bool isNull, SerializationContext context) =>
        throw new ClientConfigurationException("Deserializers.BySchema needs a consumer's registry, so it must be that consumer's own deserializer.");
}
