using Barnabas.Memory;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>Decodes the requests that a node receives. Stateless.</summary>
internal static class RequestBody
{
    /// <summary>An estimate for the parsed element, the handler's work on it, and its part of the response.</summary>
    public const int BytesPerElement = 512;

    /// <summary>In requests that list replicas, most elements are broker ids.</summary>
    private const int BytesPerReplica = 128;

    /// <exception cref="MemoryLimitException">The <paramref name="meter"/> has no room for the parsed request.</exception>
    /// <exception cref="ProtocolException">The request is malformed, or exceeds the <see cref="StringLimit"/> or the <see cref="ElementLimit"/>.</exception>
    public static TRequest Decode<TRequest>(ReadOnlyMemory<byte> body, short version, IMemoryMeter? meter = null)
        where TRequest : class, IRequest, new() => Decode<TRequest>(body, version, meter, names: null);

    /// <summary>Decodes with the memory and the recent names of the request's connection.</summary>
    public static TRequest Decode<TRequest>(ReadOnlyMemory<byte> body, RequestContext context)
        where TRequest : class, IRequest, new() =>
        Decode<TRequest>(body, context.ApiVersion, context.Memory, IsRoutine(context.ApiKey) ? context.Connection.Names : null);

    /// <summary>Clients repeat these requests. The strings of other requests are not worth keeping, and may be secrets.</summary>
    private static bool IsRoutine(ApiKey key) =>
        key is ApiKey.Produce or ApiKey.Fetch or ApiKey.Heartbeat or ApiKey.ConsumerGroupHeartbeat or ApiKey.OffsetCommit;

    private static TRequest Decode<TRequest>(ReadOnlyMemory<byte> body, short version, IMemoryMeter? meter, RecentNames? names)
        where TRequest : class, IRequest, new()
    {
        var request = new TRequest();
        bool listsReplicas = request.ApiKey is ApiKey.LeaderAndIsr or ApiKey.UpdateMetadata or ApiKey.AlterPartition;
        var reader = new MessageReader(body)
        {
            RefusesLongStrings = true,
            MaxElements = listsReplicas ? ElementLimit.WithReplicas : ElementLimit.Ordinary,
            Meter = meter,
            Names = names,
            CostOfElement = listsReplicas ? BytesPerReplica : BytesPerElement,
        };
        request.Decode(ref reader, version);
        reader.ReserveRest();
        if (!IsRoutine(request.ApiKey))
        {
            RepeatedNames.Limit(request);
        }

        return request;
    }
}
