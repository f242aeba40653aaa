using System.Net;
using Barnabas.Broker;
using Barnabas.Broker.Auditing;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Http;
using Barnabas.Metadata.Images;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.SignIn;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Sessions;

/// <summary>The users of a node's console, who sign in as they would at a Kafka listener. Thread-safe.</summary>
internal sealed class NodeSessions(
    SessionTable table, Func<KafkaBroker?> broker, BrokerConfiguration configuration, bool hasTls, Predicate<string> isNameOfServer) : SessionSource
{
    private static readonly string OtherNames =
        $"Use its IP address, the name in {HttpAddress.Key} or a name in its certificate, or add the name to {ListenersConfigs.HttpHostNames}.";

    /// <summary>Null unless an identity provider is configured.</summary>
    public ProviderSignIn? Provider { get; init; }

    public override bool HasSignIn => true;

    public override string? ReadOnlySetting => configuration.IsConsoleReadOnly ? $"{ListenersConfigs.ConsoleReadOnly}=true" : null;

    private KafkaBroker Node => broker() ?? throw new Refusal("The node is starting. Try again in a moment.", HttpStatusCode.ServiceUnavailable);

    public override bool Admit(HttpContext http)
    {
        if (!SiteRules.IsOwnHost(http.Request, IsOwnName))
        {
            throw new Refusal($"{http.Request.Host.Host} is not a name of this node. {OtherNames}", HttpStatusCode.MisdirectedRequest);
        }

        _ = ListenerFor(http);
        HeapNeeds.Require(Node.Image.Topics, Node.Monitor.HeapBytes);
        return true;
    }

    public bool IsOwnName(string host) => isNameOfServer(host)
        || Provider?.IsPublicName(host) == true
        || BrowserRules.IsNameOfNode(host, broker()?.Monitor.Configuration ?? configuration, broker()?.Image.Cluster ?? ClusterImage.Empty);

    public override Task<bool> TryServeSignInAsync(HttpContext http) => Provider?.TryServeAsync(http, Node) ?? Task.FromResult(false);

    public override void Prefetch(HttpContext http) => table.Prefetch(http, ListenerFor(http));

    public override async Task<SessionStatus> ServeAsync(HttpContext http)
    {
        var listener = ListenerFor(http);
        var session = await table.ServeAsync(http, listener);
        return new()
        {
            User = session?.User,
            NeedsLogin = session is null,
            Reason = session is null && http.Request.Method == "GET" && table.IsRevoked(http, listener) ? SessionTable.Revoked : null,
            TakesPasswords = listener.TakesPasswords,
            HasProvider = Provider is not null,
            Node = listener.NodeId,
            HasRegistry = Node.Schemas.IsEnabled,
            HasHistory = true,
        };
    }

    public override ApiCall BeginCall(HttpContext http)
    {
        var session = table.Require(http, ListenerFor(http));
        if (Node.Audit is { } audit)
        {
            http.Features.Set(new ConsoleAudit(audit, SiteRules.PeerOf(http), session.User));
        }

        var image = Node.Image;
        HostAcls.Check(image.Acls, session.User, SiteRules.PeerOf(http), image.Features.MetadataVersion.SupportsAclRanges);
        return new(http, session, Node, Node.Memory);
    }

    public override void OnForbidden(HttpContext http) => broker()?.Audit?.NoteCall(
        AccessAudit.Console,
        SiteRules.PeerOf(http),
        http.Features.Get<ConsoleAudit>()?.Principal,
        http.Request.Method,
        http.Request.Path.Value ?? "",
        isAllowed: false);

    public override async ValueTask DisposeAsync()
    {
        await table.DisposeAsync();
        Provider?.Dispose();
    }

    private ConsoleListener ListenerFor(HttpContext http)
    {
        // Only the running node knows an id that ZooKeeper has generated.
        var listener = ConsoleListener.Choose(Node.Monitor.Configuration, Node.Image.Cluster, SiteRules.PeerOf(http));
        listener.CheckPeer(http, hasTls);
        return listener;
    }
}
