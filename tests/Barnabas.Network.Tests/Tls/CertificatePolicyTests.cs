using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Tls;
using Barnabas.Testing.Security;

namespace Barnabas.Network.Tests.Tls;

public sealed class CertificatePolicyTests
{
    private readonly TlsBench _bench = new();

    public static TheoryData<string> Cases => [.. CertificateCase.All.Keys];

    [Theory, MemberData(nameof(Cases))]
    public void Chain_is_accepted_or_its_fault_is_named(string name)
    {
        CertificateCase chain = CertificateCase.All[name];
        foreach ((bool asServer, string? words) in new[] { (false, chain.AsClient), (true, chain.AsServer) })
        {
            string? fault = chain.OurFault(asServer);
            Assert.True(words is null ? fault is null : fault?.Contains(words) == true, $"As a {(asServer ? "server" : "client")} it {fault ?? "is accepted"}.");
        }
    }

    [Fact]
    public void Server_of_a_public_authority_may_not_use_sha1()
    {
        X509Certificate2[] chain = CertificateCase.All["SHA-1"].Chain;
        Assert.Contains("signed with SHA-1", CertificatePolicy.FaultOf(chain, TlsRole.Server, isPublic: true));
        Assert.Null(CertificatePolicy.FaultOf(chain, TlsRole.Client, isPublic: true));
    }

    [Fact]
    public async Task Handshake_leaves_the_extended_key_usage_to_the_policy()
    {
        X509Extension[] any = [new X509EnhancedKeyUsageExtension([new("2.5.29.37.0")], critical: false)];
        TlsBench.Show(_bench.Client, TestAuthority.Create(new("CN=alice"), _bench.Authority.Certificate, (-1, 1), any));
        TlsBench.Show(_bench.Server, TestAuthority.Create(new("CN=broker"), _bench.Authority.Certificate, (-1, 1), any));
        _bench.Client[TlsSettings.HostCheck] = " ";
        await using TestServer server = _bench.Start(ClientAuth.Required);
        Assert.Equal("CN=alice", await _bench.PrincipalAsync(server));
    }

    [Fact]
    public async Task Intermediate_of_one_client_does_not_help_the_next()
    {
        var team = new TestAuthority("CN=team", _bench.Authority);
        await using TestServer server = _bench.Start(ClientAuth.Required);
        TlsBench.Show(_bench.Client, team.Issue("alice"), team.Certificate);
        Assert.Equal("CN=alice", await _bench.PrincipalAsync(server));

        TlsBench.Show(_bench.Client, team.Issue("bob"));
        await Assert.ThrowsAnyAsync<Exception>(() => _bench.PrincipalAsync(server));
        Assert.Contains("comes from 'CN=team'", await server.Log.LineAsync("'CN=bob'"));
    }

    [Fact]
    public void Intermediate_that_only_the_system_knows_does_not_count()
    {
        var team = new TestAuthority("CN=team", _bench.Authority);
        var trust = new TlsTrust([_bench.Authority.Certificate], "the trust store");
        using var chain = new X509Chain { ChainPolicy = trust.PolicyFor(TlsRole.Client) };
        chain.ChainPolicy.ExtraStore.Add(team.Certificate);
        Assert.True(chain.Build(team.Issue("bob")));

        chain.ChainPolicy.ExtraStore.Clear();
        Assert.Contains("comes from 'CN=team'", trust.FaultOf(chain, TlsRole.Client));
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task Client_that_would_resume_its_session_gets_in_again_with_its_intermediate(SslProtocols version)
    {
        Tls13.Require(when: version == SslProtocols.Tls13);
        var team = new TestAuthority("CN=team", _bench.Authority);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            EnabledSslProtocols = version,
            ClientCertificateContext = SslStreamCertificateContext.Create(team.Issue("alice"), [team.Certificate], offline: true),
            CertificateChainPolicy = new TlsTrust([_bench.Authority.Certificate], "").PolicyFor(TlsRole.Server),
        };
        await using TestServer server = _bench.Start(ClientAuth.Required);
        for (int i = 0; i < 3; i++)
        {
            using var socket = new TcpClient("127.0.0.1", server.Port);
            await using var stream = new SslStream(socket.GetStream());
            await stream.AuthenticateAsClientAsync(options).Bounded();
            await stream.WriteAsync((byte[])[0, 0, 0, 8, .. new byte[8]]);
            byte[] response = new byte[16];
            await stream.ReadExactlyAsync(response).AsTask().Bounded();
            Assert.Equal("CN=alice"u8, response.AsSpan(8));
        }
    }
}
