using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>
/// Forwards a client's request to the active controller. It travels in an Envelope (KIP-590), so that the controller applies the permissions and quotas of the
/// client instead of the broker's. Thread-safe.
/// </summary>
internal sealed class EnvelopeChannel(IControllerChannel inner, RequestContext client) : IControllerChannel
{
    private const short PrincipalVersion = 0;

    public async Task<TResponse> AskAsync<TResponse>(ApiKey key, Func<short, IRequest<TResponse>> request, CancellationToken cancellation = default)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        // The link negotiates only the version of the envelope. An older controller returns an error if it does not support the version of the inner request.
        for (short version = MutationBudget.LenientVersionOf(client) ?? TResponse.HighestVersion; ; version--)
        {
            EnvelopeRequest envelope = Seal(request(version), version);
            EnvelopeResponse answer = await inner.AskAsync(ApiKey.Envelope, _ => envelope, cancellation).ConfigureAwait(false);
            if (answer is { ErrorCode: ErrorCode.None, ResponseData: { } response })
            {
                return TResponse.Decode(BodyOf(response, key, version), version);
            }

            if (answer.ErrorCode != ErrorCode.UnsupportedVersion || version == TResponse.LowestVersion)
            {
                throw new ControllerUnavailableException($"The controller does not take {key} from this broker: {answer.ErrorCode.KafkaName}.")
                {
                    IsOfFormerController = answer.ErrorCode == ErrorCode.NotController,
                };
            }
        }
    }

    private static ReadOnlyMemory<byte> BodyOf(ReadOnlyMemory<byte> response, ApiKey key, short version)
    {
        MessageReader reader = new(response);
        new ResponseHeader().Decode(ref reader, HeaderVersions.OfResponse(key, version));
        return response[reader.Position..];
    }

    private EnvelopeRequest Seal(IRequest request, short version)
    {
        using MessageWriter data = new();
        RequestHeader header = new() { RequestApiKey = (short)request.ApiKey, RequestApiVersion = version, CorrelationId = client.CorrelationId, ClientId = client.ClientId };
        header.Encode(data, HeaderVersions.OfRequest(request.ApiKey, version));
        request.Encode(data, version);

        var sender = client.Connection.Principal;
        using MessageWriter principal = new();
        principal.WriteInt16(PrincipalVersion);
        new DefaultPrincipalData { Type = sender.Type, Name = sender.Name, TokenAuthenticated = sender.IsByToken }.Encode(principal, PrincipalVersion);
        return new()
        {
            RequestData = data.WrittenSpan.ToArray(),
            RequestPrincipal = principal.WrittenSpan.ToArray(),
            ClientHostAddress = client.Connection.Address.GetAddressBytes(),
        };
    }
}
