using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>Decodes the requests that a node receives. Stateless.</summary>
internal static class RequestBody
{
    /// <exception cref="ProtocolException">The request is malformed, or exceeds the <see cref="StringLimit"/> or the <see cref="ElementLimit"/>.</exception>
    public static TRequest Decode<TRequest>(ReadOnlyMemory<byte> body, short version)
        where TRequest : class, IRequest, new()
    {
        var request = new TRequest();
        bool listsReplicas = request.ApiKey is ApiKey.LeaderAndIsr or ApiKey.UpdateMetadata or ApiKey.AlterPartition;
        var reader = new MessageReader(body) { RefusesLongStrings = true, MaxElements = listsReplicas ? ElementLimit.WithReplicas : ElementLimit.Ordinary };
        request.Decode(ref reader, version);
        return request;
    }
}
