namespace System.Net.Http;

/// <summary>Stands for the proxy that .NET derives from the system's settings, which the product recognizes by this namespace.</summary>
/// <param name="current">The proxy of the running test, if it has one.</param>
internal sealed class SystemProxyOfTest(AsyncLocal<Uri?> current) : IWebProxy
{
    public ICredentials? Credentials { get; set; }

    public Uri? GetProxy(Uri destination) => current.Value;

    public bool IsBypassed(Uri host) => current.Value is null;
}
