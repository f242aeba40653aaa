using Barnabas.Broker.Auditing;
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
/// modes, and repeats nothing at a start. The audit gets the same changes, and those that a rule has refused. Thread-safe.
/// </summary>
internal sealed partial class ChangeLog(ILogger logger, ChangeHistory? history = null, AccessAudit? audit = null) : IChangeObserver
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

        Write(context, request.ApiKey, ChangingApis.Find(request.ApiKey)!(context, request, response));
        AuditRefusals(context, request.ApiKey, response, context.Change!.Before);
    }

    /// <summary>For a request that is not one of Kafka's APIs.</summary>
    public void OnChanged(RequestContext context, Change change) => Write(context, context.ApiKey, [change]);

    public void OnChangingLogLevels(RequestContext context) =>
        Write(context, context.ApiKey, [new Change(ErrorCode.None, "changed the log levels of this node")]);

    /// <summary>Creates topics on their first use by a client or, if that is null, by this node.</summary>
    public async Task<CreateTopicsResponse> CreateTopicsAsync(
        IActiveController controller, RequestContext? client, CreateTopicsRequest request)
    {
        var decider = client is null ? controller : controller.For(client);
        var response = await decider.CreateTopicsAsync(request).ConfigureAwait(false);
        var changes = TopicChanges.Of(request, response);
        if (client is null)
        {
            Write(ChangeAuthor.ThisNode, "This node", changes, isRemembered: false);
        }
        else
        {
            Write(client, ApiKey.CreateTopics, changes, ", on first use");
            AuditRefusals(client, ApiKey.CreateTopics, response, MetadataImage.Empty);
        }

        return response;
    }

    public void Write(ChangeAuthor author, string way, params IEnumerable<Change> changes) =>
        Write(author, TextOf(author, way), changes, isRemembered: false);

    /// <summary>The text of a refused change is the reason.</summary>
    public void AuditRefusal(ChangeAuthor author, Change refused) => Audit(author, refused, PrintableText.Truncate(refused.Text, MaxText));

    private static string TextOf(ChangeAuthor author, string way) => $"{Quote(author.Principal)} at {author.Host} ({way})";

    private void AuditRefusals(RequestContext context, ApiKey api, IResponse response, MetadataImage image)
    {
        foreach (Change refused in audit is null ? [] : RefusedChanges.In(response, image))
        {
            AuditRefusal(ChangeAuthor.Of(context, api), refused);
        }
    }

    private void Audit(ChangeAuthor author, Change change, string text)
    {
        var (right, name) = change.Rights.FirstOrDefault((Right.DescribeCluster, Acl.ClusterName));
        audit?.NoteChange(author, right.Type, name, text, isAllowed: !IsRefusal(change.Outcome));
    }

    /// <summary>The broker that has forwarded a change remembers it, so the controller only logs it.</summary>
    private void Write(RequestContext context, ApiKey api, IEnumerable<Change> changes, string occasion = "")
    {
        string way = $"client {Quote(context.ClientId)}{(context.IsForwarded ? ", forwarded" : occasion)}";
        var author = ChangeAuthor.Of(context, api);
        Write(author, TextOf(author, way), changes, isRemembered: !context.IsForwarded);
    }

    private void Write(ChangeAuthor author, string who, IEnumerable<Change> changes, bool isRemembered)
    {
        foreach (Change change in changes.Where(static change => !IsRefusal(change.Outcome)))
        {
            string doubt = change.Outcome == ErrorCode.None ? "" : "timed out, but may have ";
            string text = doubt + PrintableText.Truncate(change.Text, MaxText);
            LogChange(who, text);
            Audit(author, change, text);
            if (isRemembered)
            {
                var rights = change.Rights is [] ? change.Needs(Right.DescribeCluster, Acl.ClusterName).Rights : change.Rights;
                history?.Add($"{who} {text}", [.. rights.Select(static needed => ToMessage(needed.Right, needed.Name))]);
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
