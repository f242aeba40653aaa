using System.Buffers.Binary;
using System.Text;
using Barnabas.Broker.Quotas;
using Barnabas.Memory;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Passes each request to its handler, and the response to the connection. Thread-safe, because it runs on the receive loops of all connections of a listener.
/// If a handler completes synchronously, everything happens on that one thread.
/// </summary>
internal sealed partial class RequestDispatcher : IRequestProcessor
{
    private const int ApiVersionOffset = 2;
    private const int CorrelationIdOffset = 4;
    private const int ClientIdOffset = 8;

    private readonly HandlerTable _handlers;
    private readonly DiskThreads _threads;
    private readonly IRequestObserver _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    /// <summary>Null on the controller's listeners, which have no quotas.</summary>
    private readonly ClientQuotas? _quotas;

    internal RequestDispatcher(
        HandlerTable handlers, DiskThreads threads, ClientQuotas? quotas, IRequestObserver metrics, TimeProvider time, ILogger logger)
    {
        _handlers = handlers;
        _threads = threads;
        _quotas = quotas;
        _metrics = metrics;
        _time = time;
        _logger = logger;
    }

    public void Process(InboundRequest request)
    {
        ReadOnlyMemory<byte> frame = request.Frame;
        if (frame.Length < ClientIdOffset)
        {
            request.CloseConnection($"a request of {frame.Length} bytes has no header");
            return;
        }

        var key = (ApiKey)BinaryPrimitives.ReadInt16BigEndian(frame.Span);
        short version = BinaryPrimitives.ReadInt16BigEndian(frame.Span[ApiVersionOffset..]);
        int correlationId = BinaryPrimitives.ReadInt32BigEndian(frame.Span[CorrelationIdOffset..]);
        var handler = _handlers.Find(key);
        bool supported = handler is not null && version >= handler.LowestVersion && version <= handler.HighestVersion;
        if (!supported && (handler is null || key != ApiKey.ApiVersions))
        {
            request.CloseConnection($"{key} version {version} is not supported");
            return;
        }

        try
        {
            long? began = _metrics.Begin();
            var client = ClientOf(request.Connection);
            client.OnRequest(key, _time);
            client.Principal = request.Connection.Principal;
            string? clientId = supported ? ReadHeader(ref frame, key, version, client) : null;
            var metered = supported ? _quotas?.Meter(request.Connection, key, clientId) : null;
            var context = supported
                ? new RequestContext(key, version, correlationId, clientId, client, request, _threads) { Quotas = metered }
                : new RequestContext(key, 0, correlationId, null, client, request, _threads) { IsUnsupportedVersion = true };
            metered?.OnArrived(request.Frame.Length);
            var answer = handler!.HandleAsync(context, supported ? frame : ReadOnlyMemory<byte>.Empty);
            metered?.OnHandled();
            if (answer.IsCompletedSuccessfully)
            {
                Complete(request, context, answer.Result, began);
            }
            else
            {
                _ = CompleteLaterAsync(request, context, answer, began);
            }
        }
        catch (Exception failure)
        {
            Fail(request, key, version, failure);
        }
    }

    private async Task CompleteLaterAsync(InboundRequest request, RequestContext context, ValueTask<IResponse?> answer, long? began)
    {
        try
        {
            Complete(request, context, await answer.ConfigureAwait(false), began);
        }
        catch (Exception failure)
        {
            Fail(request, context.ApiKey, context.ApiVersion, failure);
        }
    }

    private void Complete(InboundRequest request, RequestContext context, IResponse? response, long? began)
    {
        if (response is not null)
        {
            context.Quotas?.OnAnswered(response);
        }

        _metrics.OnAnswered(context, response, began);
        if (response is null)
        {
            request.CompleteWithoutResponse();
            return;
        }

        // These responses are counted when they are complete. Their handlers have reserved for them, and a refusal halfway
        // would leave a fetch's files open, or hide that records were written.
        bool hasRecords = context.ApiKey is ApiKey.Produce or ApiKey.Fetch or ApiKey.ShareFetch or ApiKey.FetchSnapshot;
        var writer = new MessageWriter { LongStrings = LongStrings.Shorten, Meter = hasRecords ? null : request.Memory };
        writer.WriteInt32(0);
        writer.WriteInt32(context.CorrelationId);
        if (HeaderVersions.OfResponse(context.ApiKey, context.ApiVersion) >= 1)
        {
            writer.WriteUnsignedVarint(0);
        }

        response.Encode(writer, context.ApiVersion);
        request.Complete(writer);
    }

    /// <summary>Closes the connection after a failure. The log message says whether the client or the broker is at fault.</summary>
    private void Fail(InboundRequest request, ApiKey key, short version, Exception failure)
    {
        switch (failure)
        {
            case ProtocolException or ConnectionRefusedException or MemoryLimitException:
                request.CloseConnection($"{key} version {version}: {failure.Message}");
                break;
            default:
                LogFailure(failure, key, version, request.Connection.RemoteEndPoint?.ToString());
                request.CloseConnection($"{key} version {version} failed: {failure.GetType().Name}");
                break;
        }
    }

    private static ClientConnection ClientOf(ConnectionContext connection)
    {
        if (connection.State is ClientConnection known)
        {
            return known;
        }

        var client = new ClientConnection(connection.Listener.Name, connection.RemoteEndPoint) { Protocol = connection.Listener.SecurityProtocol };
        connection.State = client;
        return client;
    }

    /// <summary>Removes the header from the frame and returns its client id, reusing the string if the id is the same as before.</summary>
    private static string? ReadHeader(ref ReadOnlyMemory<byte> frame, ApiKey key, short version, ClientConnection client)
    {
        short headerVersion = HeaderVersions.OfRequest(key, version);
        var reader = new MessageReader(frame[ClientIdOffset..]);
        string? clientId = null;
        if (headerVersion >= 1)
        {
            short length = reader.ReadInt16();
            if (length >= 0)
            {
                var bytes = reader.ReadRaw(length).Span;
                clientId = client.LastClientId is { } last && last.Length == length && Ascii.Equals(bytes, last) ? last : Encoding.UTF8.GetString(bytes);
                client.LastClientId = StringLimit.IsExceededBy(clientId) ? throw ProtocolException.StringTooLong("ClientId", Encoding.UTF8.GetByteCount(clientId)) : clientId;
            }
        }

        if (headerVersion >= 2)
        {
            SkipTaggedFields(ref reader);
        }

        frame = frame[(ClientIdOffset + reader.Position)..];
        return clientId;
    }

    private static void SkipTaggedFields(ref MessageReader reader)
    {
        for (uint left = reader.ReadUnsignedVarint(); left > 0; left--)
        {
            reader.ReadUnsignedVarint();
            reader.ReadRaw((int)Math.Min(reader.ReadUnsignedVarint(), int.MaxValue));
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Api} version {Version} from {Remote} failed; its connection is closed")]
    private partial void LogFailure(Exception failure, ApiKey api, short version, string? remote);
}
