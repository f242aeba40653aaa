namespace Barnabas.Network.Tls;

/// <summary>The side of a connection that presents a certificate. A certificate may be restricted to one of them.</summary>
internal enum TlsRole
{
    Server,
    Client,
}
