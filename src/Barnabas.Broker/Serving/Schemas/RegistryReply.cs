using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Schemas;

/// <summary>The response to a <see cref="RegistryQuery"/>. Immutable.</summary>
/// <param name="Error">Why the query failed.</param>
/// <param name="Message">The error in words. With a successful read: why the leader could not prove that no newer records exist.</param>
internal sealed record RegistryReply(ErrorCode Error = ErrorCode.None, string? Message = null)
{
    /// <summary>Depends on the query: a leader epoch, the high watermark, an HTTP status, or a number of members.</summary>
    public long Number { get; init; }

    /// <summary>Record batches, or the body of an HTTP response.</summary>
    public ReadOnlyMemory<byte> Data { get; init; }

    /// <summary>Whether the broker ignored the query, because it is Apache Kafka or a release without a registry.</summary>
    public bool IsIgnored => Error == ErrorCode.UnsupportedVersion;

    /// <summary>Returns a copy of the reply in a response.</summary>
    /// <exception cref="ProtocolException">The field is malformed.</exception>
    public static RegistryReply Of(DescribeClusterResponse response)
    {
        if (response.UnknownTaggedFields?.Find(static tagged => tagged.Tag == RegistryQuery.Tag) is not { Tag: RegistryQuery.Tag } found)
        {
            return new(ErrorCode.UnsupportedVersion, "the broker has no schema registry");
        }

        var reader = new MessageReader(found.Data);
        return new((ErrorCode)reader.ReadInt16(), reader.ReadNullableString(flexible: true, nameof(Message)))
        {
            Number = reader.ReadInt64(),
            Data = reader.ReadBytes(flexible: true, nameof(Data)).ToArray(),
        };
    }

    public DescribeClusterResponse ToResponse()
    {
        using var writer = new MessageWriter();
        writer.WriteInt16((short)Error);
        writer.WriteNullableString(Message, flexible: true, nameof(Message));
        writer.WriteInt64(Number);
        writer.WriteBytes(Data, flexible: true);
        return new() { UnknownTaggedFields = [new(RegistryQuery.Tag, writer.WrittenSpan.ToArray())] };
    }
}
