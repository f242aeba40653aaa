using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>
/// How a service finds the type of a value, and what it does if no handler takes that type. Filled during registration, and
/// thread-safe afterwards.
/// </summary>
internal sealed partial class EventTypes<TValue>
{
    /// <summary>The names come from records, so there may be any number of them.</summary>
    private const int MaxLoggedNames = 100;

    private readonly ConcurrentDictionary<string, bool> _logged = [];

    public (string Key, Func<Type, string> NameOf, Func<Type, JsonTypeInfo> JsonOf)? Header { get; set; }

    public bool SkipsUnknown { get; set; }

    /// <summary>Returns the deserializer that the service uses in place of the configured one.</summary>
    /// <exception cref="ClientConfigurationException">Records could not choose among these types.</exception>
    public IDeserializer? DeserializerOf(IEnumerable<Type> handled, IDeserializer? configured)
    {
        // A last handler for the base type is there for tombstones.
        Type[] types = [.. handled.Where(static type => type != typeof(object) && !(type == typeof(TValue) && type.IsAbstract))];
        if (Header is not { } header)
        {
            return (configured as ITypeChooser)?.Among(types) ?? configured;
        }

        if (configured is not (null or IDeserializer<TValue>))
        {
            throw new ClientConfigurationException(
                $"With TypesByHeader, ValueDeserializer reads the records without the header, and must be an IDeserializer<{typeof(TValue).Name}>. "
                + "For records with schemas, use Deserializers.BySchema instead of TypesByHeader.");
        }

        var readers = NamedTypes.Of<TValue>(types, header.NameOf).ToDictionary(
            static pair => pair.Key, pair => (IDeserializer<TValue?>)new JsonValueDeserializer<TValue>(header.JsonOf(pair.Value)));
        return new HeaderTypeDeserializer<TValue>(header.Key, readers, (IDeserializer<TValue?>?)configured);
    }

    /// <summary>Counts a record that is unreadable because of its type. Returns whether to pass over it.</summary>
    public bool TrySkip(RecordDeserializationException failure, HandlingContext context) =>
        UnknownType.NameIn(failure.InnerException) is { } name && TrySkip(name, failure.TopicPartition, failure.Offset, context);

    /// <summary>Counts a record of a type without a handler. Returns whether to pass over it.</summary>
    public bool TrySkip(string name, TopicPartition partition, long offset, HandlingContext context)
    {
        context.Outcomes.UnknownType(partition.Topic, SkipsUnknown);
        if (SkipsUnknown && !_logged.ContainsKey(name) && _logged.Count < MaxLoggedNames && _logged.TryAdd(name, true))
        {
            Skipping(context.Logger, name.ReplaceLineEndings(" "), partition, offset);
        }

        return SkipsUnknown;
    }

    [LoggerMessage(60, LogLevel.Warning, "Records of the type {Type} have no handler, and are skipped. The first was {Partition}@{Offset}.")]
    private static partial void Skipping(ILogger logger, string type, TopicPartition partition, long offset);
}
