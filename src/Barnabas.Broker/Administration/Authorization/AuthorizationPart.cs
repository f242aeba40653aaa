using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;

namespace Barnabas.Broker.Authorization;

/// <summary>ACLs, and the authorizer that guards every handler.</summary>
internal sealed class AuthorizationPart(NodeContext node, INodeMetadata metadata) : NodePart
{
    private readonly Authorizer? _authorizer = AuthorizerSettings.Of(node.Configuration) is { } settings
        ? new(settings, () => metadata.IsLoaded ? metadata.Image : null, node.Logging.CreateLogger(AuditLog.Name))
        : null;

    /// <summary>Null if everybody may do everything.</summary>
    public IAuthorizer? Authorizer => _authorizer;

    private IAuthorizer? ForHandlers => field ??= node.Audit is { } audit ? new AuditedAuthorizer(_authorizer, () => metadata.Image, audit) : _authorizer;

    public IApiHandler Guard(IApiHandler handler) => ForHandlers is { } authorizer ? new GuardedHandler(handler, authorizer) : handler;

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) =>
        [new DescribeAclsHandler(() => metadata.Image), new CreateAclsHandler(site.Controller), new DeleteAclsHandler(site.Controller)];
}
