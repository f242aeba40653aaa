using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>Requests of clients that a broker passes on to the controller. The client's response is compared as bytes, so the versions here are without ids.</summary>
internal static class EnvelopeScenarios
{
    private const short WithoutTopicIds = 4;
    private const short NextVersion = 8;

    private static readonly byte[] Address = [10, 0, 0, 7];

    public static Scenario[] All { get; } =
    [
        new("Envelope creates a topic", ApiKey.Envelope, static async (peer, version) =>
        {
            string topic = peer.Name();
            await peer.AskAsync(Of(Creation(topic), WithoutTopicIds), version);
            await peer.AskAsync(Of(Creation(topic), WithoutTopicIds), version);
            await peer.AskAsync(Of(new DeleteTopicsRequest { TopicNames = [topic], TimeoutMs = 10_000 }, 5), version);
        }),
        Scenario.Of("Envelope unregisters an unknown broker", ApiKey.Envelope, static _ => Of(new UnregisterBrokerRequest { BrokerId = 999 }, 0)),
        Changed("Envelope without a principal", static request => request.RequestPrincipal = null),
        Changed("Envelope with half a principal", static request => request.RequestPrincipal = new byte[] { 0, 0, 9 }),
        Changed("Envelope with a principal of another version", static request => request.RequestPrincipal = new byte[] { 0, 9, 1, 1, 0, 0 }),
        Changed("Envelope with half an address", static request => request.ClientHostAddress = new byte[2]),
        Changed("Envelope with an address of IPv6", static request => request.ClientHostAddress = new byte[16]),
        Changed("Envelope without a request", static request => request.RequestData = Array.Empty<byte>()),
        Changed("Envelope with half a header", static request => request.RequestData = request.RequestData[..7]),
        Changed("Envelope with half a body", static request => request.RequestData = request.RequestData[..^9]),
        Changed("Envelope of an unknown API", static request => request.RequestData = Begin(request, 499, 0)),
        Changed("Envelope of an unknown version", static request => request.RequestData = Begin(request, (short)ApiKey.CreateTopics, NextVersion)),
        Scenario.Of("Envelope of a request that is not passed on", ApiKey.Envelope, static _ => Of(new DescribeClusterRequest(), 0)),
    ];

    private static Scenario Changed(string name, Action<EnvelopeRequest> change) => Scenario.Of(name, ApiKey.Envelope, _ =>
    {
        EnvelopeRequest request = Of(Creation("never"), WithoutTopicIds);
        change(request);
        return request;
    });

    private static CreateTopicsRequest Creation(string topic) => new() { Topics = [new() { Name = topic, NumPartitions = 1, ReplicationFactor = 1 }], TimeoutMs = 10_000 };

    private static byte[] Begin(EnvelopeRequest request, short key, short version) =>
        [(byte)(key >> 8), (byte)key, (byte)(version >> 8), (byte)version, .. request.RequestData.Span[4..]];

    public static EnvelopeRequest Of(IRequest request, short version, string user = "ANONYMOUS")
    {
        using MessageWriter data = new();
        RequestHeader header = new() { RequestApiKey = (short)request.ApiKey, RequestApiVersion = version, CorrelationId = 42, ClientId = "client" };
        header.Encode(data, HeaderVersions.OfRequest(request.ApiKey, version));
        request.Encode(data, version);
        using MessageWriter principal = new();
        principal.WriteInt16(0);
        new DefaultPrincipalData { Type = "User", Name = user }.Encode(principal, 0);
        return new() { RequestData = data.WrittenSpan.ToArray(), RequestPrincipal = principal.WrittenSpan.ToArray(), ClientHostAddress = Address };
    }
}
