using Barnabas.Broker.Controllers;
using Barnabas.Broker.History;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;
using static Barnabas.Broker.Changes.Change;

namespace Barnabas.Broker.Changes;

/// <summary>
/// Logs who changed what, and from where. It follows requests and not the metadata, so it knows the client, works in both
/// modes, and repeats nothing at a start. Thread-safe.
/// </summary>
internal sealed partial class ChangeLog(ILogger logger, ChangeHistory? history = null) : IChangeObserver
{
    public const string Name = "barnabas.changes";

    private const int MaxText = 2000;

    /// <summary>Leaves the handlers of all other APIs as they are.</summary>
    public IApiHandler Watch(IApiHandler handler, Func<MetadataImage> image) =>
        ChangingApis.Find(handler.Key) is null ? handler : new WatchedHandler(handler, this, image);

    public void OnAnswered(RequestContext context, IRequest request, IResponse response)
    {
        if (ChangingApis.IsRoutine(context, request))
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
            Write("This node", changes, isRemembered: false);
        }
        else
        {
            Write(client, changes, ", on first use");
        }

        return response;
    }

    public void Write(string principal, string host, string way, params IEnumerable<Change> changes) =>
        Write(AuthorOf(principal, host, way), changes, isRemembered: false);

    private static string AuthorOf(string principal, string host, string way) => $"{Quote(principal)} at {host} ({way})";

    /// <summary>The broker that has forwarded a change remembers it, so the controller only logs it.</summary>
    private void Write(RequestContext context, IEnumerable<Change> changes, string occasion = "")
    {
        string way = $"client {Quote(context.ClientId)}{(context.IsForwarded ? ", forwarded" : occasion)}";
        Write(AuthorOf(context.Connection.PrincipalText, context.Connection.Host, way), changes, isRemembered: !context.IsForwarded);
    }

    private void Write(string author, IEnumerable<Change> changes, bool isRemembered)
    {
        foreach (Change change in changes.Where(static change => !IsRefusal(change.Outcome)))
        {
            string doubt = change.Outcome == ErrorCode.None ? "" : "timed out, but may have ";
            string text = doubt + PrintableText.Truncate(change.Text, MaxText);
            LogChange(author, text);
            if (isRemembered)
            {
                var rights = change.Rights is [] ? change.Needs(Right.DescribeCluster, Acl.ClusterName).Rights : change.Rights;
                history?.Add($"{author} {text}", [.. rights.Select(static needed => ToMessage(needed.Right, needed.Name))]);
            }
        }
    }

    private static RecentChanges.NeededRight ToMessage(Right right, string name) =>
        new() { Operation = (sbyte)right.Operation, ResourceType = (sbyte)right.Type, Name = name };

    [LoggerMessage(Level = LogLevel.Information, Message = "{Author} {Change}")]
    private partial void LogChange(string author, string change);

    private sealed class WatchedHandler(IApiHandler inner, ChangeLog log, Func<MetadataImage> image) : IApiHandler
    {
        public ApiKey Key => inner.Key;

        public short LowestVersion => inner.LowestVersion;

        public short HighestVersion => inner.HighestVersion;

        public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
        {
            context.Change = new WatchedChange(log, image());
            return inner.HandleAsync(context, body);
        }
    }
}
