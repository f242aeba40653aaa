using System.Globalization;
using Barnabas.Broker.Auditing;
using Barnabas.Broker.Authentication;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Schemas;
using Barnabas.Broker.Tls;
using Barnabas.Metadata.Images;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Schemas.Rest;

namespace Barnabas.Broker.Http;

/// <summary>
/// The schema registry as HTTP clients see it: decides who may connect and who they are, and passes their calls on. The executable serves it with Kestrel, and
/// a test's cluster with a server of its own. Thread-safe.
/// </summary>
internal sealed class RegistryEndpoint(NodeContext node, NodeTls tls, BrokerSasl sasl, SchemasPart schemas, Func<MetadataImage> image)
{
    public const string MediaType = "application/vnd.schemaregistry.v1+json";

    /// <summary>The header <c>WWW-Authenticate</c> of a 401.</summary>
    public const string Challenge = "Basic realm=\"Schema Registry\", charset=\"UTF-8\"";

    /// <summary>No HTML form can send one of these.</summary>
    private static readonly string[] BodyTypes = [MediaType, "application/vnd.schemaregistry+json", "application/json", "application/octet-stream"];

    private readonly HttpLogins _logins = new(node, image);
    private readonly RegistryBodies _bodies = new(node.Time);
    private volatile RegistryListeners? _listeners;

    public RegistryListeners Listeners =>
        node.Current.Value is var current && _listeners is { } known && ReferenceEquals(known.Configuration, current) ? known : _listeners = new(current, tls);

    /// <summary>Every error is a response. The body of the call may be left unread.</summary>
    public async Task<RegistryResponse> ServeAsync(HttpCall call, CancellationToken cancellation)
    {
        if (RefusalOfSite(call) is { } foreign)
        {
            return Audited(foreign, call, principal: null);
        }

        KafkaPrincipal? principal = KafkaPrincipal.Anonymous;

        // A node without a registry only says so. A controller could not check a login anyway.
        if (schemas.IsEnabled)
        {
            (principal, RegistryResponse? refusal) = await AuthenticateAsync(call, cancellation).ConfigureAwait(false);
            if (principal is null)
            {
                return Audited(refusal!, call, principal: null);
            }
        }

        call.OnAuthenticated?.Invoke(principal);

        // Whoever reaches the console reaches this API too. Producers need only POST, which destroys nothing.
        if (call.Method is "PUT" or "DELETE" && node.Configuration.IsConsoleReadOnly)
        {
            var readOnly = RegistryErrors.Forbidden(
                $"This node has {ListenersConfigs.ConsoleReadOnly}=true, so it deletes no schemas and changes no settings. "
                + "Use a node without that setting.");
            return Audited(readOnly, call, principal);
        }

        if (call.Method is not ("POST" or "PUT"))
        {
            return await ServeAsync(default).ConfigureAwait(false);
        }

        return RefusalOfBody(call) ?? await _bodies.ServeAsync(call.Body, ServeAsync, cancellation).ConfigureAwait(false);

        // Clients put two slashes there if the URL in their configuration ends with one.
        Task<RegistryResponse> ServeAsync(ReadOnlyMemory<byte> body) =>
            schemas.ServeAsync(new(call.Method == "HEAD" ? "GET" : call.Method, $"/{call.Target.TrimStart('/')}", body), principal, call.Peer, cancellation);
    }

    private static RegistryResponse? RefusalOfBody(HttpCall call) =>
        call.Header("Content-Type")?.Split(';')[0].Trim() is { } type && !BodyTypes.Contains(type, StringComparer.OrdinalIgnoreCase)
            ? RegistryErrors.Of(415, $"Send the header Content-Type: {MediaType}, or application/json.")
        : long.TryParse(call.Header("Content-Length"), CultureInfo.InvariantCulture, out long length) && length > RegistryApi.MaxBodyBytes
            ? RegistryBodies.TooLarge()
        : null;

    private RegistryResponse Audited(RegistryResponse refusal, HttpCall call, KafkaPrincipal? principal)
    {
        node.Audit?.NoteCall(AccessAudit.Registry, call.Peer, principal, call.Method, call.Target, isAllowed: false);
        return refusal;
    }

    private RegistryResponse? RefusalOfSite(HttpCall call)
    {
        string host = call.Host;
        if (!BrowserRules.IsLiteral(host) && host != BrowserRules.DockerHost && !call.IsNameOfServer(host)
            && !BrowserRules.IsNameOfNode(host, node.Configuration, image().Cluster))
        {
            return RegistryErrors.Of(
                421, $"{host} is not a name of this node. Use a host of its advertised.listeners, or add the name to {ListenersConfigs.HttpHostNames}.");
        }

        return BrowserRules.IsOwnSite(call.Header("Sec-Fetch-Site"), call.Header("Origin"), call.Header("Host"))
            ? null
            : RegistryErrors.Forbidden("The schema registry does not accept calls from other web sites.");
    }

    private async Task<(KafkaPrincipal? Principal, RegistryResponse? Refusal)> AuthenticateAsync(HttpCall call, CancellationToken cancellation)
    {
        RegistryListeners listeners = Listeners;
        if (listeners.ErrorOf(call) is { } error)
        {
            return (null, RegistryErrors.Forbidden(error));
        }

        ListenerEndpoint[] open = listeners.OpenTo(call.Peer);
        ListenerEndpoint[] reached = Array.FindAll(open, listener => listeners.PrincipalByTls(listener, call) is not null);
        SaslListener[] withSasl =
            [.. reached.Where(static listener => listener.SecurityProtocol.HasSasl).Select(listener => sasl.Find(listener.Name)).OfType<SaslListener>()];
        bool lacksCertificate = reached.Length < open.Length;
        if (withSasl is not [] && call.Header("Authorization") is { } authorization)
        {
            try
            {
                return await _logins.CheckAsync(authorization, call.Peer, withSasl, cancellation).ConfigureAwait(false) is { } user
                    ? (user, null)
                    : (null, RegistryErrors.Unauthenticated($"The credentials are wrong or have expired. {Requirements(withSasl, lacksCertificate)}"));
            }
            catch (IOException)
            {
                return (null, RegistryErrors.Unavailable("The broker lacks the identity provider's keys to verify the token. Its log says why."));
            }
        }

        KafkaPrincipal? certified = reached.Where(static listener => !listener.SecurityProtocol.HasSasl)
            .Select(listener => listeners.PrincipalByTls(listener, call)).MinBy(static principal => principal == KafkaPrincipal.Anonymous);
        return (certified, certified is null ? RegistryErrors.Unauthenticated(Requirements(withSasl, lacksCertificate)) : null);
    }

    private static string Requirements(SaslListener[] withSasl, bool lacksCertificate) =>
        HttpLogins.KindsOf(withSasl).Concat(lacksCertificate ? ["a trusted client certificate over https://"] : []).ToArray() is [_, ..] kinds
            ? $"The schema registry needs {string.Join(", or ", kinds)}."
            : $"The schema registry needs a listener with passwords, bearer tokens or client certificates. "
                + $"Name one in {ListenersConfigs.SchemaRegistryListenerName}.";
}
