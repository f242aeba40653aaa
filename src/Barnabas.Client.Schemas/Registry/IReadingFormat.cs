using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;

namespace Barnabas.Client.Schemas.Registry;

/// <summary>Reads the payloads of one registered schema.</summary>
/// <param name="headerRest">What follows the id if that is in a header.</param>
/// <param name="body">The key or the value without its id.</param>
internal delegate T PayloadReader<out T>(ReadOnlySpan<byte> headerRest, ReadOnlyMemory<byte> body);

/// <summary>What a deserializer has to know of one schema language. Thread-safe.</summary>
internal interface IReadingFormat<T>
{
    /// <summary>Null if it reads all languages.</summary>
    SchemaType? Type { get; }

    /// <exception cref="InvalidSchemaException">What that schema wrote cannot be read as <typeparamref name="T"/>.</exception>
    PayloadReader<T> ReaderOf(RemoteSchema writer, string topic);
}
