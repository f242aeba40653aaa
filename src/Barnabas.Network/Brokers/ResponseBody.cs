using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Network.Brokers;

/// <summary>Decodes the response that follows the header of a frame. Stateless.</summary>
internal static class ResponseBody
{
    public static TResponse Decode<TResponse>(ReadOnlyMemory<byte> frame, ApiKey key, short version)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        var reader = new MessageReader(frame);
        new ResponseHeader().Decode(ref reader, HeaderVersions.OfResponse(key, version));
        return TResponse.Decode(frame[reader.Position..], version);
    }
}
