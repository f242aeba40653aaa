using Barnabas.Broker.Cluster;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;
using static Barnabas.Broker.Changes.Change;

namespace Barnabas.Broker.Changes;

/// <summary>
/// Logs who changed what, and from where. It follows requests and not the metadata, so it knows the client, works in both
/// modes, and repeats nothing at a start. Thread-safe.
/// </summary>
internal sealed partial class ChangeLog(ILogger logger) : IChangeObserver
{
    public const string Name = "barnabas.changes";

    private const int MaxText = 2000;

    /// <summary>Leaves the handlers of all other APIs as they are.</summary>
    public IApiHandler Watch(IApiHandler handler) =>
        ChangingApis.Find(handler.Key) is null ? handler : new WatchedHandler(handler, this);

    public void OnAnswered(RequestContext context, IRequest request, IResponse response)
    {
        if (ChangingApis.IsRoutine(context, request) || !logger.IsEnabled(LogLevel.Information))
        {
            return;
        }

        Write(context, ChangingApis.Find(request.ApiKey)!(context, request, response));
    }

    public void OnChangingLogLevels(RequestContext context) =>
        Write(context, [new Change(ErrorCode.None, "changed the log levels of this node")]);

    /// <summary>Creates topics on their first use by a client or, if that is null, by this node.</summary>
    public async Task<CreateTopicsResponse> CreateTopicsAsync(
        IActiveController controller, RequestContext? client, CreateTopicsRequest request)
    {
        var decider = client is null ? controller : controller.For(client);
        var response = await decider.CreateTopicsAsync(request).ConfigureAwait(false);
        var changes = TopicChanges.Of(request, response);
        if (client is null)
        {
            Write("This node", changes);
        }
        else
        {
            string way = $"client {Quote(client.ClientId)}, on first use";
            Write(client.Connection.PrincipalText, client.Connection.Host, way, changes);
        }

        return response;
    }

    public void Write(string principal, string host, string way, params IEnumerable<Change> changes) =>
        Write($"{Quote(principal)} at {host} ({way})", changes);

    private void Write(RequestContext context, IEnumerable<Change> changes)
    {
        string way = $"client {Quote(context.ClientId)}{(context.IsForwarded ? ", forwarded" : "")}";
        Write(context.Connection.PrincipalText, context.Connection.Host, way, changes);
    }

    private void Write(string author, IEnumerable<Change> changes)
    {
        foreach (var (outcome, whole) in changes)
        {
            string text = PrintableText.Truncate(whole, MaxText);
            if (outcome == ErrorCode.None)
            {
                LogChange(author, text);
            }
            else if (!IsRefusal(outcome))
            {
                LogUncertain(author, text);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Author} {Change}")]
    private partial void LogChange(string author, string change);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Author} timed out, but may have {Change}")]
    private partial void LogUncertain(string author, string change);

    private sealed class WatchedHandler(IApiHandler inner, ChangeLog log) : IApiHandler
    {
        public ApiKey Key => inner.Key;

        public short LowestVersion => inner.LowestVersion;

        public short HighestVersion => inner.HighestVersion;

        public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
        {
            context.Changes = log;
            return inner.HandleAsync(context, body);
        }
    }
}
