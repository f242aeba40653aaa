using System.Buffers;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Records.Serialization;

/// <summary>A serializer that can leave its schema's id for later, so that an outbox saves records while the registry is down.</summary>
internal interface IDeferringSerializer
{
    /// <summary>Lets this process's relays use the serializer's own registry, if it has one.</summary>
    void ShareRegistry();
}

/// <inheritdoc/>
internal interface IDeferringSerializer<in T> : IDeferringSerializer
{
    /// <summary>Writes a value with its id, and returns null. Or writes only the payload, and returns a note for <see cref="IDeferredSchemas"/>.</summary>
    ValueTask<string?> SerializeOrDeferAsync(T value, IBufferWriter<byte> target, SerializationContext context, CancellationToken cancellation);
}

/// <summary>Adds the ids that were left for later, also in another process or release. A note has no secrets.</summary>
internal interface IDeferredSchemas
{
    /// <summary>Returns the bytes that the serializer would have written, and changes the context's headers as it would have.</summary>
    /// <exception cref="Errors.KafkaException">The registry is still unavailable, or refuses the schema.</exception>
    Task<byte[]> CompleteAsync(string note, byte[] payload, SerializationContext context, CancellationToken cancellation);
}
