using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Schemas.Registry;

/// <summary>Converts the results of another deserializer, to which it passes the consumer's registry and log. Thread-safe.</summary>
internal sealed class MappedDeserializer<T, TResult>(IAsyncDeserializer<T?> source, Func<T, TResult> map)
    : IAsyncDeserializer<TResult?>, IRegistryUser, IWarningDeserializer
    where T : class
{
    public object For(SchemaRegistryOptions registry, TimeProvider time) => With(IRegistryUser.Bind(source, registry, time));

    public IDeserializer WarningTo(ILoggerFactory logging, TimeProvider time) => With(IWarningDeserializer.Bind(source, logging, time));

    public async ValueTask<TResult?> DeserializeAsync(ReadOnlyMemory<byte> bytes, bool isNull, SerializationContext context) =>
        await source.DeserializeAsync(bytes, isNull, context).ConfigureAwait(false) is { } value ? map(value) : Framing.Null<TResult>();

    private MappedDeserializer<T, TResult> With(IDeserializer? bound) => new((IAsyncDeserializer<T?>)bound!, map);
}
