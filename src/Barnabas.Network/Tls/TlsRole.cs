namespace Barnabas.Network.Tls;

/// <summary>The end of a connection that shows a certificate. A certificate may be restricted to one of them.</summary>
internal enum TlsRole
{
    Server,
    Client,
}
