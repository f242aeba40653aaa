using System.Buffers.Binary;
using System.Net;
using Barnabas.Broker.Requests;
using Barnabas.Network.Security;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>
/// Envelope (KIP-590): a client's request that a broker forwards to the active controller with the client's principal and address. It is handled as if the
/// client had sent it here. The broker drops the client's connection on UNSUPPORTED_VERSION, and looks for the active controller on NOT_CONTROLLER.
/// <c>handlers</c> are those of the controller listener. Thread-safe.
/// </summary>
internal sealed class EnvelopeHandler(Func<HandlerTable> handlers) : ApiHandler<EnvelopeRequest, EnvelopeResponse>
{
    private const int IPv4Length = 4;
    private const int IPv6Length = 16;

    private protected override EnvelopeResponse? Authorize(RequestContext context, EnvelopeRequest request) =>
        context.May(Right.ClusterAction) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

    protected override async ValueTask<EnvelopeResponse?> AnswerAsync(RequestContext context, EnvelopeRequest request)
    {
        if (ReadPrincipal(request.RequestPrincipal) is not { } principal)
        {
            return Refuse(ErrorCode.PrincipalDeserializationFailure);
        }

        if (request.ClientHostAddress.Length is not (IPv4Length or IPv6Length))
        {
            return Refuse(ErrorCode.InvalidRequest);
        }

        if (ReadHeader(request.RequestData) is not var (header, body))
        {
            return Refuse(ErrorCode.UnsupportedVersion);
        }

        var key = (ApiKey)header.RequestApiKey;
        if (ApiTable.Find(key) is not { IsForwardable: true })
        {
            return Refuse(ErrorCode.InvalidRequest);
        }

        if (handlers().Find(key) is not { } handler || header.RequestApiVersion < handler.LowestVersion || header.RequestApiVersion > handler.HighestVersion)
        {
            return Refuse(ErrorCode.UnsupportedVersion);
        }

        ClientConnection client = new(context.Connection.ListenerName, new IPEndPoint(new IPAddress(request.ClientHostAddress.Span), 0)) { Principal = principal };
        RequestContext forwarded = new(key, header.RequestApiVersion, header.CorrelationId, header.ClientId, client, origin: null, context.Threads)
        {
            IsForwarded = true,
            Memory = context.Memory,
        };
        try
        {
            var response = await handler.HandleAsync(forwarded, body).ConfigureAwait(false);
            return SaysNotController(response) ? Refuse(ErrorCode.NotController) : new() { ResponseData = Encode(forwarded, response!) };
        }
        catch (ProtocolException)
        {
            return Refuse(ErrorCode.UnsupportedVersion);
        }
    }

    private static EnvelopeResponse Refuse(ErrorCode error) => new() { ErrorCode = error };

    /// <summary>The bytes are a version, and the principal in this version.</summary>
    private static KafkaPrincipal? ReadPrincipal(ReadOnlyMemory<byte>? bytes)
    {
        if (bytes is not { Length: >= sizeof(short) } principal)
        {
            return null;
        }

        try
        {
            var data = DefaultPrincipalData.Decode(principal[sizeof(short)..], BinaryPrimitives.ReadInt16BigEndian(principal.Span));
            return new(data.Type, data.Name) { IsByToken = data.TokenAuthenticated };
        }
        catch (ProtocolException)
        {
            return null;
        }
    }

    private static (RequestHeader Header, ReadOnlyMemory<byte> Body)? ReadHeader(ReadOnlyMemory<byte> request)
    {
        if (request.Length < 2 * sizeof(short))
        {
            return null;
        }

        var key = (ApiKey)BinaryPrimitives.ReadInt16BigEndian(request.Span);
        short version = BinaryPrimitives.ReadInt16BigEndian(request.Span[sizeof(short)..]);
        if (ApiTable.Find(key) is null)
        {
            return null;
        }

        try
        {
            MessageReader reader = new(request) { MaxElements = ElementLimit.Ordinary };
            RequestHeader header = new();
            header.Decode(ref reader, HeaderVersions.OfRequest(key, version));
            return (header, request[reader.Position..]);
        }
        catch (ProtocolException)
        {
            return null;
        }
    }

    private static byte[] Encode(RequestContext context, IResponse response)
    {
        using MessageWriter writer = new() { LongStrings = LongStrings.Shorten };
        ResponseHeader header = new() { CorrelationId = context.CorrelationId };
        header.Encode(writer, HeaderVersions.OfResponse(context.ApiKey, context.ApiVersion));
        response.Encode(writer, context.ApiVersion);
        return writer.WrittenSpan.ToArray();
    }

    /// <summary>The broker has to learn this from the envelope: it does not look at the client's response.</summary>
    private static bool SaysNotController(IResponse? response)
    {
        List<ErrorCode>? errors = null;
        (response as IErrorSource)?.CollectErrors(ref errors);
        return errors?.Contains(ErrorCode.NotController) == true;
    }
}
