using Barnabas.Schemas.Wire;

namespace Barnabas.Client.Schemas.ProtobufMessages;

/// <summary>Separates a Protobuf message from the indexes that name its type, which follow the schema id. Stateless.</summary>
internal static class ProtobufFrame
{
    /// <summary>Returns the message.</summary>
    /// <exception cref="InvalidDataException">There are no indexes.</exception>
    public static ReadOnlySpan<byte> Split(ReadOnlySpan<byte> headerRest, ReadOnlySpan<byte> body, out ReadOnlySpan<byte> indexes)
    {
        indexes = headerRest.IsEmpty ? body : headerRest;
        if (!MessageIndexes.TryMeasure(indexes, out int length))
        {
            throw new InvalidDataException("Its schema id is not followed by the indexes of a Protobuf message.");
        }

        return headerRest.IsEmpty ? body[length..] : body;
    }
}
