namespace Barnabas.Network.Tls;

internal sealed partial class TlsSettings
{
    /// <summary>Called by the packages of release 0.2.0, which accept any later version of this one.</summary>
    public TlsSettings(Func<string, string?> textOf, Func<string, string> nameOf)
        : this(textOf, nameOf, properties: null)
    {
    }
}
