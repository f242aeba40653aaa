using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Sasl.OAuth;
using Barnabas.Network.Security;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Tls;
using Barnabas.Testing.Security;

namespace Barnabas.Network.Tests.Tls;

/// <summary>The connection to an identity provider, for key sets and tokens alike.</summary>
public sealed class ProviderTlsTests
{
    private readonly TestAuthority _team = new("CN=team", new("CN=root"));
    private readonly Dictionary<string, string> _jaas = [];

    public ProviderTlsTests() => _jaas[TlsSettings.TrustedPem] = _team.Certificate.ExportCertificatePem();

    [Fact]
    public async Task Trusted_intermediate_is_enough() => Assert.Equal("", await FetchAsync(_team.Issue("provider", "127.0.0.1")));

    [Fact]
    public async Task Key_store_of_the_jaas_entry_is_shown()
    {
        TlsBench.Show(_jaas, _team.Issue("alice"));
        Assert.Equal("CN=alice", await FetchAsync(_team.Issue("provider", "127.0.0.1")));
    }

    [Fact]
    public async Task Certificate_for_another_host_is_refused() =>
        Assert.Contains("is not for 127.0.0.1", (await Assert.ThrowsAsync<IOException>(() => FetchAsync(_team.Issue("provider", "login.test")))).Message);

    [Fact]
    public async Task Certificate_of_a_stranger_is_refused() => Assert.Contains(
        "comes from 'CN=other'", (await Assert.ThrowsAsync<IOException>(() => FetchAsync(new TestAuthority("CN=other").Issue("provider", "127.0.0.1")))).Message);

    /// <summary>Returns the subject of the client's certificate, with which the provider responds.</summary>
    private async Task<string> FetchAsync(X509Certificate2 certificate)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var settings = new SaslSettings
        {
            Mechanism = SaslMechanisms.OAuthBearer,
            MechanismKey = "sasl.mechanism",
            Jaas = new JaasEntry("module", _jaas, "the entry"),
            Values = key => key switch { "url" => $"https://{listener.LocalEndpoint}/keys", _ => "60000" },
            Properties = new(JavaOptions.Parse("")),
            Time = TimeProvider.System,
        };
        Task<byte[]> fetched = new ProviderEndpoint(settings, "url").GetAsync(default);
        using TcpClient socket = await listener.AcceptTcpClientAsync().Bounded();
        await using var stream = new SslStream(socket.GetStream(), false, static (_, _, _, _) => true);
        // The client's verdict is the result, so a server whose handshake fails has nothing to add.
        Exception? refusal = await Record.ExceptionAsync(async () =>
        {
            await stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = certificate, ClientCertificateRequired = true });
            await stream.ReadAtLeastAsync(new byte[4096], 1);
            string subject = stream.RemoteCertificate?.Subject ?? "";
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {subject.Length}\r\n\r\n{subject}"));
        });
        string body = Encoding.ASCII.GetString(await fetched.Bounded());
        Assert.Null(refusal);
        return body;
    }
}
