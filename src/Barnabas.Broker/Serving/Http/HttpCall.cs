using System.Net;
using Barnabas.Network.Security;

namespace Barnabas.Broker.Http;

/// <summary>An HTTP request, independent of the server that received it. Its body is read at most once.</summary>
internal sealed class HttpCall
{
    public required string Method { get; init; }

    /// <summary>The path and the query as they were sent.</summary>
    public required string Target { get; init; }

    /// <summary>Returns the value of a header, or null.</summary>
    public required Func<string, string?> Header { get; init; }

    public required Stream Body { get; init; }

    public required IPAddress Peer { get; init; }

    public bool HasTls { get; init; }

    /// <summary>Who the client is according to <see cref="RegistryListeners.CertificateCheck"/>; null if that has not accepted it.</summary>
    public KafkaPrincipal? Certified { get; init; }

    /// <summary>Whether a host name is that of the server, by its address or its certificate.</summary>
    public Predicate<string> IsNameOfServer { get; init; } = static _ => false;

    /// <summary>Tells the server whose memory the bodies take.</summary>
    public Action<KafkaPrincipal>? OnAuthenticated { get; init; }

    /// <summary>The header <c>Host</c> without its port.</summary>
    public string Host => Header("Host") is not { } host ? "" : host.LastIndexOf(':') is var colon && colon > host.LastIndexOf(']') ? host[..colon] : host;

    /// <summary>A proxy on this machine connects from loopback on behalf of any client.</summary>
    public bool IsProxied => Header("X-Forwarded-For") is not null || Header("Forwarded") is not null;
}
