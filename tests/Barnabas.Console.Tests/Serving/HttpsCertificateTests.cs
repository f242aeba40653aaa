using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Testing;
using Barnabas.Testing.Security;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Serving;

public sealed class HttpsCertificateTests
{
    private const string Host = "127.0.0.1";

    [Theory]
    [InlineData($"PLAINTEXT://{Host}:0")]
    [InlineData($"PLAINTEXT://{Host}:0,SSL://{Host}:0")]
    public async Task Watched_certificate_is_renewed_on_every_port_unless_it_is_bad(string listeners)
    {
        var authority = new TestAuthority();
        X509Certificate2 first = authority.Issue("broker", Host);
        using var secret = new MountedSecret();
        secret.Swap(first, authority.Certificate);
        Dictionary<string, string> settings = new(secret.Settings) { ["listeners"] = listeners, ["barnabas.ssl.reload.interval.ms"] = "20" };
        await using var site = await Site.StartAsync(new KafkaClusterOptions { Configuration = settings }, $"https://{Host}:0");
        int http = new Uri(site.Url).Port;

        secret.Swap(TestAuthority.Create(first.SubjectName, authority.Certificate, (-2, -1)), authority.Certificate);
        Assert.Equal(first.Thumbprint, await ShownAsync(http));

        X509Certificate2 renewed = authority.Issue("broker", Host);
        secret.Swap(renewed, authority.Certificate);
        foreach (int port in site.Cluster.Broker.Listeners.Skip(1).Select(static listener => listener.Port).Append(http))
        {
            await Wait.UntilAsync(async () => await ShownAsync(port) == renewed.Thumbprint);
        }
    }

    private static async Task<string> ShownAsync(int port)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(Host, port);
        await using var tls = new SslStream(client.GetStream(), false, static (_, shown, _, _) => shown is not null);
        await tls.AuthenticateAsClientAsync(Host);
        return tls.RemoteCertificate!.GetCertHashString();
    }
}
