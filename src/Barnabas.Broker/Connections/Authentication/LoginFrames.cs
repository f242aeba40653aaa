using System.Buffers.Binary;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Authentication;

/// <summary>Reads and writes the frames of a login. Stateless.</summary>
internal static class LoginFrames
{
    /// <summary>Returns the API that a frame claims to belong to; null if it is too short.</summary>
    public static ApiKey? KeyOf(ReadOnlySpan<byte> frame) => frame.Length < 2 * sizeof(short) ? null : (ApiKey)BinaryPrimitives.ReadInt16BigEndian(frame);

    /// <exception cref="ProtocolException">The request is malformed.</exception>
    /// <exception cref="InvalidDataException">Its version is unknown.</exception>
    public static (RequestHeader Header, TRequest Body) Decode<TRequest>(ReadOnlyMemory<byte> frame)
        where TRequest : class, IRequest, IMessageType<TRequest>, new()
    {
        short version = BinaryPrimitives.ReadInt16BigEndian(frame.Span[sizeof(short)..]);
        if (version < TRequest.LowestVersion || version > TRequest.HighestVersion)
        {
            throw new InvalidDataException($"version {version} is not supported");
        }

        var reader = new MessageReader(frame);
        var header = new RequestHeader();
        header.Decode(ref reader, HeaderVersions.OfRequest(KeyOf(frame.Span)!.Value, version));
        return (header, RequestBody.Decode<TRequest>(frame[reader.Position..], version));
    }

    public static MessageWriter Encode(RequestHeader request, IResponse response)
    {
        MessageWriter writer = Bare([]);
        new ResponseHeader { CorrelationId = request.CorrelationId }.Encode(writer, HeaderVersions.OfResponse(response.ApiKey, request.RequestApiVersion));
        response.Encode(writer, request.RequestApiVersion);
        return writer;
    }

    /// <summary>A frame without Kafka's header, as used after a version 0 handshake.</summary>
    public static MessageWriter Bare(ReadOnlySpan<byte> message)
    {
        var writer = new MessageWriter { LongStrings = LongStrings.Shorten };
        writer.WriteInt32(0);
        writer.WriteRaw(message);
        return writer;
    }
}
