using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>Decodes the requests that a node receives. Stateless.</summary>
internal static class RequestBody
{
    /// <exception cref="ProtocolException">The request is malformed, or has a string above the <see cref="StringLimit"/>.</exception>
    public static TRequest Decode<TRequest>(ReadOnlyMemory<byte> body, short version)
        where TRequest : class, IRequest, new()
    {
        var reader = new MessageReader(body) { RefusesLongStrings = true };
        var request = new TRequest();
        request.Decode(ref reader, version);
        return request;
    }
}
