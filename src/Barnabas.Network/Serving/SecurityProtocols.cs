namespace Barnabas.Network.Serving;

/// <summary>The two layers that a <see cref="SecurityProtocol"/> may consist of.</summary>
internal static class SecurityProtocols
{
    extension(SecurityProtocol protocol)
    {
        public bool HasTls => protocol is SecurityProtocol.Ssl or SecurityProtocol.SaslSsl;

        public bool HasSasl => protocol is SecurityProtocol.SaslPlaintext or SecurityProtocol.SaslSsl;
    }
}
