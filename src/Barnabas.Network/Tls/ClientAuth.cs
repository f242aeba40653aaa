namespace Barnabas.Network.Tls;

/// <summary>The values of <c>ssl.client.auth</c>.</summary>
internal enum ClientAuth
{
    /// <summary>Clients are not asked for a certificate.</summary>
    None,

    /// <summary>A client without a certificate is anonymous; one with an invalid certificate is refused.</summary>
    Requested,

    /// <summary>Every client needs a valid certificate.</summary>
    Required,
}
