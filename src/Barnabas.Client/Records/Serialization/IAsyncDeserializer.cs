namespace Barnabas.Client.Serialization;

/// <summary>Turns bytes into keys or values, and may first wait for something, such as a schema registry. Thread-safe.</summary>
/// <remarks>A consumer's poll blocks its thread while the deserializer waits.</remarks>
public interface IAsyncDeserializer<T> : IDeserializer
{
    /// <summary>
    /// Deserializes a value. An exception is reported with the record's topic, partition and offset, so that the caller can skip the record.
    /// </summary>
    /// <param name="bytes">Valid until the task completes.</param>
    /// <param name="isNull">Whether the value is null on the wire; then there are no bytes.</param>
    /// <param name="context">The record that the value belongs to.</param>
    ValueTask<T> DeserializeAsync(ReadOnlyMemory<byte> bytes, bool isNull, SerializationContext context);
}
