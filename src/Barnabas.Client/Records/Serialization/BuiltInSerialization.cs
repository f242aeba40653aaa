using Barnabas.Client.Errors;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Records.Serialization;

/// <summary>Chooses a client's serializers and deserializers: the configured ones, or else the built-in ones for the type. Stateless.</summary>
internal static class BuiltInSerialization
{
    private const string KeyDeserializer = "key.deserializer";

    private static readonly ISerializer[] AllSerializers =
    [
        Serializers.Utf8, Serializers.Bytes, Serializers.Memory, Serializers.Boolean, Serializers.Int16, Serializers.Int32, Serializers.Int64,
        Serializers.Single, Serializers.Double, Serializers.Guid, Serializers.OrNull(Serializers.Memory), Serializers.OrNull(Serializers.Boolean),
        Serializers.OrNull(Serializers.Int16), Serializers.OrNull(Serializers.Int32), Serializers.OrNull(Serializers.Int64),
        Serializers.OrNull(Serializers.Single), Serializers.OrNull(Serializers.Double), Serializers.OrNull(Serializers.Guid),
    ];

    private static readonly IDeserializer[] AllDeserializers =
    [
        Deserializers.Utf8, Deserializers.Bytes, Deserializers.Memory, Deserializers.Boolean, Deserializers.Int16, Deserializers.Int32,
        Deserializers.Int64, Deserializers.Single, Deserializers.Double, Deserializers.Guid, Deserializers.OrNull(Deserializers.Memory),
        Deserializers.OrNull(Deserializers.Boolean), Deserializers.OrNull(Deserializers.Int16), Deserializers.OrNull(Deserializers.Int32),
        Deserializers.OrNull(Deserializers.Int64), Deserializers.OrNull(Deserializers.Single), Deserializers.OrNull(Deserializers.Double),
        Deserializers.OrNull(Deserializers.Guid),
    ];

    /// <summary>Whether this is the deserializer that a type has without a configured one.</summary>
    public static bool IsDefault<T>(IDeserializer<T> deserializer) => Array.IndexOf(AllDeserializers, deserializer) >= 0;

    /// <exception cref="ClientConfigurationException">
    /// The configured serializer is for another type, or none is configured and there is no built-in one for the type.
    /// </exception>
    public static ISerializer<T> Resolve<T>(string key, ISerializer? configured) =>
        configured is null
            ? Array.Find(AllSerializers, static candidate => candidate is ISerializer<T>) as ISerializer<T>
                ?? throw new ClientConfigurationException($"{key} is not set, and {typeof(T)} has no built-in serializer: set one, for example Serializers.Json<{typeof(T).Name}>().")
            : configured as ISerializer<T>
                ?? throw new ClientConfigurationException($"{key} is {configured.GetType()}, which does not serialize {typeof(T)}: set an ISerializer<{typeof(T).Name}>.");

    /// <exception cref="ClientConfigurationException">
    /// The configured deserializer is for another type, or none is configured and there is no built-in one for the type.
    /// </exception>
    public static IDeserializer<T> Resolve<T>(string key, IDeserializer? configured) => configured switch
    {
        null => Array.Find(AllDeserializers, static candidate => candidate is IDeserializer<T>) as IDeserializer<T>
            ?? throw new ClientConfigurationException($"{key} is not set, and {typeof(T)} has no built-in deserializer: set one, for example Deserializers.Json<{typeof(T).Name}>()."),
        IDeserializer<T> deserializer => deserializer,
        IAsyncDeserializer<T> deserializer => new BlockingDeserializer<T>(deserializer, key == KeyDeserializer ? RecordPart.Key : RecordPart.Value),
        _ => throw new ClientConfigurationException($"{key} is {configured.GetType()}, which does not deserialize to {typeof(T)}: set an IDeserializer<{typeof(T).Name}>."),
    };
}
