using System.Buffers;

namespace Barnabas.Client.Serialization;

/// <summary>
/// Turns keys or values into bytes, and may first wait for something, such as a schema registry. Records are sent in the order of the calls, so a send that
/// waits here holds up later ones to the same topic. Thread-safe.
/// </summary>
public interface IAsyncSerializer<in T> : ISerializer
{
    /// <summary>Whether to send the value as null, which is not the same as empty. If so, it is not serialized.</summary>
    bool IsNull(T value) => value is null;

    /// <summary>
    /// Writes the bytes of a value that is not null on the wire. If there is nothing to wait for, return a completed task, which costs no allocation.
    /// </summary>
    /// <param name="value">The value to send.</param>
    /// <param name="target">Receives the bytes; must not be used after the task has completed.</param>
    /// <param name="context">The record that the value belongs to.</param>
    /// <param name="cancellation">Cancelled if the send is abandoned, or after <c>max.block.ms</c>.</param>
    ValueTask SerializeAsync(T value, IBufferWriter<byte> target, SerializationContext context, CancellationToken cancellation);
}
