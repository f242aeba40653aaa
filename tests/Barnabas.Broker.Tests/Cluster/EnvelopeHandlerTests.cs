using System.Collections;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.DynamicConfigs;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Quorum;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Broker.Topics;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Tests.Cluster;

/// <summary>Clients' requests that a broker passes on to the controller.</summary>
public sealed class EnvelopeHandlerTests
{
    private const int Correlation = 42;

    private readonly InMemoryController _controller = new();
    private readonly HandlerTable _handlers;
    private readonly EnvelopeHandler _envelope;

    public EnvelopeHandlerTests()
    {
        _handlers = new(
        [
            new CreateTopicsHandler(_controller, TimeProvider.System),
            new DeleteTopicsHandler(_controller, TimeProvider.System),
            new CreatePartitionsHandler(_controller, TimeProvider.System),
            new UpdateFeaturesHandler(_controller, TimeProvider.System),
            new UnregisterBrokerHandler(_controller),
            new AllocateProducerIdsHandler(_controller),
            new ListConfigResourcesHandler(() => _controller.Image),
        ]);
        _envelope = new(() => _handlers);
    }

    [Fact]
    public async Task Client_gets_the_response_as_if_it_had_asked_the_controller()
    {
        foreach (short version in _handlers.Find(ApiKey.CreateTopics)!.Versions())
        {
            var answer = await _envelope.AskAsync(0, Forwarded(Creation($"orders-{version}"), version));

            Assert.Equal(ErrorCode.None, answer.ErrorCode);
            MessageReader reader = new(answer.ResponseData!.Value);
            ResponseHeader header = new();
            header.Decode(ref reader, HeaderVersions.OfResponse(ApiKey.CreateTopics, version));
            CreateTopicsResponse response = new();
            response.Decode(ref reader, version);
            reader.RequireEnd();
            Assert.Equal(Correlation, header.CorrelationId);
            Assert.Equal(($"orders-{version}", ErrorCode.None), (response.Topics[0].Name, response.Topics[0].ErrorCode));
            Assert.NotNull(_controller.Image.Topics.Find($"orders-{version}"));
        }
    }

    public static TheoryData<string, ErrorCode> Broken => new()
    {
        { "no principal", ErrorCode.PrincipalDeserializationFailure },
        { "principal of a later version", ErrorCode.PrincipalDeserializationFailure },
        { "torn principal", ErrorCode.PrincipalDeserializationFailure },
        { "address of three bytes", ErrorCode.InvalidRequest },
        { "request that brokers answer themselves", ErrorCode.InvalidRequest },
        { "torn header", ErrorCode.UnsupportedVersion },
        { "torn body", ErrorCode.UnsupportedVersion },
        { "version that is not served", ErrorCode.UnsupportedVersion },
        { "API that does not exist", ErrorCode.UnsupportedVersion },
    };

    [Theory]
    [MemberData(nameof(Broken))]
    public async Task Broken_envelope_is_refused(string what, ErrorCode error)
    {
        var request = Forwarded(Creation("never"), 7);
        switch (what)
        {
            case "no principal":
                request.RequestPrincipal = null;
                break;
            case "principal of a later version":
                request.RequestPrincipal = new byte[] { 0, 9, 1, 1, 0, 0 };
                break;
            case "torn principal":
                request.RequestPrincipal = request.RequestPrincipal!.Value[..5];
                break;
            case "address of three bytes":
                request.ClientHostAddress = new byte[3];
                break;
            case "request that brokers answer themselves":
                request = Forwarded(new ListConfigResourcesRequest(), 1);
                break;
            case "torn header":
                request.RequestData = request.RequestData[..6];
                break;
            case "torn body":
                request.RequestData = request.RequestData[..^8];
                break;
            case "version that is not served":
                request.RequestData = (byte[])[0, (byte)ApiKey.CreateTopics, 0, 99, .. request.RequestData.Span[4..]];
                break;
            default:
                request.RequestData = (byte[])[1, 99, 0, 0, .. request.RequestData.Span[4..]];
                break;
        }

        var answer = await _envelope.AskAsync(0, request);

        Assert.Equal((error, null), (answer.ErrorCode, answer.ResponseData));
        Assert.Null(_controller.Image.Topics.Find("never"));
    }

    [Fact]
    public async Task Broker_hears_that_another_node_is_the_active_controller()
    {
        _controller.IsUnavailable = true;
        (IRequest Request, short Version)[] requests =
        [
            (Creation("t"), 7),
            (new DeleteTopicsRequest { Topics = [new() { Name = "t" }], TimeoutMs = 1000 }, 6),
            (new CreatePartitionsRequest { Topics = [new() { Name = "t", Count = 2 }], TimeoutMs = 1000 }, 3),
            (new UpdateFeaturesRequest { TimeoutMs = 1000 }, 2),
            (new UnregisterBrokerRequest { BrokerId = 1 }, 0),
            (new AllocateProducerIdsRequest { BrokerId = 1 }, 0),
        ];
        foreach (var (request, version) in requests)
        {
            var answer = await _envelope.AskAsync(0, Forwarded(request, version));
            Assert.Equal((request.ApiKey, ErrorCode.NotController, null), (request.ApiKey, answer.ErrorCode, answer.ResponseData));
        }
    }

    public static TheoryData<ApiKey> Forwardable =>
        [.. ApiTable.All.Where(static api => api.IsForwardable).Select(static api => api.Key)];

    [Theory]
    [MemberData(nameof(Forwardable))]
    public async Task No_api_passes_NOT_CONTROLLER_on_to_the_client(ApiKey key)
    {
        var handler = new FormerControllerHandler(key);
        var envelope = new EnvelopeHandler(() => new HandlerTable([handler]));

        var answer = await envelope.AskAsync(0, Forwarded(ApiTable.CreateRequest(key), handler.HighestVersion));

        Assert.Equal((ErrorCode.NotController, null), (answer.ErrorCode, answer.ResponseData));
    }

    private static CreateTopicsRequest Creation(string topic) => new() { Topics = [new() { Name = topic, NumPartitions = 1, ReplicationFactor = 1 }], TimeoutMs = 1000 };

    private static EnvelopeRequest Forwarded(IRequest request, short version)
    {
        using MessageWriter data = new();
        RequestHeader header = new() { RequestApiKey = (short)request.ApiKey, RequestApiVersion = version, CorrelationId = Correlation, ClientId = "client" };
        header.Encode(data, HeaderVersions.OfRequest(request.ApiKey, version));
        request.Encode(data, version);
        using MessageWriter principal = new();
        principal.WriteInt16(0);
        new DefaultPrincipalData { Type = "User", Name = "alice" }.Encode(principal, 0);
        return new() { RequestData = data.WrittenSpan.ToArray(), RequestPrincipal = principal.WrittenSpan.ToArray(), ClientHostAddress = new byte[] { 10, 0, 0, 7 } };
    }

    /// <summary>Refuses with the response's own error code or, if it has none, with that of a first result.</summary>
    private sealed class FormerControllerHandler(ApiKey key) : IApiHandler
    {
        public ApiKey Key => key;

        public short LowestVersion => 0;

        public short HighestVersion => ApiTable.Find(key)!.HighestVersion;

        public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
        {
            IResponse response = ApiTable.CreateResponse(key);
            object refused = response;
            if (response.GetType().GetProperty(nameof(ErrorCode)) is null)
            {
                var results = response.GetType().GetProperties().Select(list => list.GetValue(response)).OfType<IList>().First();
                refused = Activator.CreateInstance(results.GetType().GenericTypeArguments[0])!;
                results.Add(refused);
            }

            refused.GetType().GetProperty(nameof(ErrorCode))!.SetValue(refused, ErrorCode.NotController);
            return new ValueTask<IResponse?>(response);
        }
    }
}
