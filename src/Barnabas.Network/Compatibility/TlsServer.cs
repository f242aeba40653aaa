namespace Barnabas.Network.Tls;

internal sealed partial class TlsServer
{
    /// <summary>Called by the packages of release 0.2.0, which accept any later version of this one. The previous server has no use any more.</summary>
    public TlsServer(TlsSettings settings, TlsIdentity identity, TlsTrust trust, ClientAuth clientAuth, PrincipalRules? rules, TlsServer? previous)
        : this(settings, identity, trust, clientAuth, rules)
    {
    }
}
