using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Network.Connecting;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Tls;
using Barnabas.Testing.Security;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Network.Tests.Tls;

public sealed class HandshakeTests
{
    private readonly TlsBench _bench = new();

    public static TheoryData<string, string> BadCertificates { get; } = new()
    {
        { "expired", "expired at" },
        { "early", "correct this machine's clock" },
        { "stranger", "comes from 'CN=other', which is not in ssl.truststore.certificates" },
        { "namesake", "ssl.truststore.certificates" },
        { "damaged", "ssl.truststore.certificates" },
        { "issued by a leaf", "depends on 'CN=leaf', which is not a certificate authority" },
        { "for mail", "extended key usage" },
    };

    [Theory]
    [InlineData("TLSv1.2", false)]
    [InlineData("TLSv1.3", false)]
    [InlineData("TLSv1.3", true)]
    public async Task Frames_of_every_size_arrive_whole_while_both_ends_send(string version, bool hasOwnThread)
    {
        Tls13.Require(when: version == "TLSv1.3");
        _bench.Server[TlsSettings.EnabledProtocols] = version;
        await using TestServer server = _bench.Start();
        await using KafkaConnection connection = await _bench.ConnectAsync(server.Port, new() { HasOwnThread = hasOwnThread, ConnectTimeout = Bounds.Patience });
        await Task.WhenAll(new[] { 0, 1, 1013, 2048, 16_372, 16_373, 5_000_000, 65_536, 200_000, 7, 262_144, 3_000_000 }.Select(async size =>
        {
            byte[] body = new byte[size];
            new Random(size).NextBytes(body);
            byte[] answer = await TlsBench.AskAsync(connection, body);
            Assert.True(answer.AsSpan().SequenceEqual([.. body, .. "ANONYMOUS"u8]), $"{size} bytes");
        }));
    }

    [Theory]
    [InlineData("None", true, "ANONYMOUS")]
    [InlineData("Requested", false, "ANONYMOUS")]
    [InlineData("Requested", true, "CN=alice")]
    [InlineData("Required", true, "CN=alice")]
    public async Task Principal_is_the_subject_of_a_certificate_that_was_asked_for(string clientAuth, bool hasCertificate, string principal)
    {
        if (hasCertificate)
        {
            TlsBench.Show(_bench.Client, _bench.Authority.Issue("alice"));
        }

        await using TestServer server = _bench.Start(Enum.Parse<ClientAuth>(clientAuth));
        Assert.Equal(principal, await _bench.PrincipalAsync(server));
    }

    [Theory]
    [InlineData("TLSv1.2")]
    [InlineData("TLSv1.3")]
    public async Task Missing_certificate_is_explained_at_both_ends(string version)
    {
        Tls13.Require(when: version == "TLSv1.3");
        _bench.Client[TlsSettings.EnabledProtocols] = version;
        await using TestServer server = _bench.Start(ClientAuth.Required);
        Assert.Contains("has no certificate: set ssl.keystore.location", await RefusalAsync(server));
        await server.Log.LineAsync("ssl.client.auth is required");
    }

    [Theory, MemberData(nameof(BadCertificates))]
    public async Task Bad_certificate_of_a_client_is_refused_even_if_none_is_required(string kind, string reason)
    {
        ShowBad(_bench.Client, kind, _bench.Authority);
        await using TestServer server = _bench.Start(ClientAuth.Requested);
        Assert.Contains("refused the certificate 'CN=bad' in ssl.keystore.certificate.chain", await RefusalAsync(server));
        Assert.Contains(reason, await server.Log.LineAsync("'CN=bad'"));
    }

    [Theory, MemberData(nameof(BadCertificates))]
    public async Task Bad_certificate_of_a_broker_is_refused_also_below_a_trusted_intermediate(string kind, string reason)
    {
        _bench.Client[TlsSettings.HostCheck] = "";
        foreach (TestAuthority trusted in new[] { _bench.Authority, new("CN=team", _bench.Authority) })
        {
            _bench.Client[TlsSettings.TrustedPem] = trusted.Certificate.ExportCertificatePem();
            ShowBad(_bench.Server, kind, trusted);
            await using TestServer server = _bench.Start();
            Assert.Contains(reason, await RefusalAsync(server));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Any_certificate_of_a_chain_may_be_the_trusted_one(int depth)
    {
        var team = new TestAuthority("CN=team", _bench.Authority);
        X509Certificate2[] chain = [team.Issue("alice"), team.Certificate, _bench.Authority.Certificate];
        TlsBench.Show(_bench.Client, chain[0], chain[1]);
        _bench.Server[TlsSettings.TrustedPem] = chain[depth].ExportCertificatePem();
        await using TestServer server = _bench.Start(ClientAuth.Required);
        Assert.Equal("CN=alice", await _bench.PrincipalAsync(server));
    }

    [Fact]
    public async Task Private_authority_is_not_trusted_without_a_trust_store()
    {
        _bench.Client.Remove(TlsSettings.TrustedPem);
        await using TestServer server = _bench.Start();
        Assert.Contains("this system does not trust: set ssl.truststore.location", await RefusalAsync(server));
    }

    [Fact]
    public async Task Other_host_name_is_refused_unless_the_check_is_off()
    {
        TlsBench.Show(_bench.Server, _bench.Authority.Issue("broker", "kafka.test"));
        await using TestServer server = _bench.Start();
        Assert.Contains("is for kafka.test, not for 127.0.0.1", await RefusalAsync(server));
        _bench.Client[TlsSettings.HostCheck] = "";
        Assert.Equal("ANONYMOUS", await _bench.PrincipalAsync(server));
    }

    [Fact]
    public async Task Address_in_the_common_name_does_not_count()
    {
        TlsBench.Show(_bench.Server, _bench.Authority.Issue("127.0.0.1", "kafka.test"));
        await using TestServer server = _bench.Start();
        Assert.Contains("is for kafka.test, not for 127.0.0.1", await RefusalAsync(server));
    }

    [Fact]
    public async Task Subject_without_a_rule_is_refused()
    {
        TlsBench.Show(_bench.Client, _bench.Authority.Issue("alice"));
        await using TestServer server = _bench.Start(ClientAuth.Required, "RULE:CN=(bob)/$1/");
        await RefusalAsync(server);
        await server.Log.LineAsync("No rule of rules matches");
    }

    [Theory]
    [InlineData(TlsSettings.EnabledProtocols, "TLSv1.3", "TLSv1.2")]
    [InlineData(TlsSettings.Ciphers, "TLS_AES_256_GCM_SHA384", "TLS_AES_128_GCM_SHA256")]
    public async Task Ends_with_nothing_in_common_name_the_key(string key, string ofServer, string ofClient)
    {
        Tls13.Require();
        Assert.SkipWhen(OperatingSystem.IsWindows() && key == TlsSettings.Ciphers, "Windows chooses the cipher suites.");
        (_bench.Server[key], _bench.Client[key]) = (ofServer, ofClient);
        await using TestServer server = _bench.Start();
        Assert.Contains(key, await RefusalAsync(server));
        await server.Log.LineAsync(key);
        _bench.Client[key] = ofServer;
        Assert.Equal("ANONYMOUS", await _bench.PrincipalAsync(server));
    }

    [Fact]
    public async Task Tls_client_on_a_plaintext_port_is_explained_at_both_ends()
    {
        await using var server = new TestServer(ScriptedProcessor.Echo);
        Assert.Contains("does not speak TLS", await RefusalAsync(server));
        await server.Log.LineAsync("The client speaks TLS");
    }

    [Fact]
    public async Task Plaintext_client_on_a_tls_port_is_explained_at_both_ends()
    {
        await using TestServer server = _bench.Start();
        await using KafkaConnection connection = await KafkaConnection.ConnectAsync("127.0.0.1", server.Port, new(), TimeProvider.System);
        var failure = await Assert.ThrowsAsync<IOException>(() => TlsBench.AskAsync(connection, []));
        Assert.Contains("set security.protocol to SSL", Assert.IsType<AuthenticationException>(failure.InnerException).Message);
        await server.Log.LineAsync("The client does not speak TLS");
    }

    [Fact]
    public async Task Stalled_handshakes_hold_up_nobody_and_end_in_time()
    {
        var time = new FakeTimeProvider();
        await using TestServer server = _bench.Start(time: time);
        FrameClient[] stalled = [.. Enumerable.Range(0, Environment.ProcessorCount + 2).Select(_ => server.Attach(1))];
        await Task.WhenAll(stalled.Select(static client => client.SendRawAsync(22, 3, 1, 2, 0, 1)));
        await using KafkaConnection served = await _bench.ConnectAsync(server.Port);
        await TlsBench.AskAsync(served, []);

        Task<byte[]?[]> ended = Task.WhenAll(stalled.Select(static client => client.ReceiveAsync()));
        await Wait.UntilAsync(async () => (await TlsBench.AskAsync(served, [])).Length > 0 && ended.IsCompleted, () => time.Advance(TimeSpan.FromSeconds(30)));
        await server.Log.LineAsync("not authenticated after 30 s");
        Assert.DoesNotContain(server.Log.Lines, static line => line.Level >= LogLevel.Warning);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_gives_up_on_a_silent_server(bool hasOwnThread)
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var options = new KafkaConnectionOptions { HasOwnThread = hasOwnThread, ConnectTimeout = TimeSpan.FromMilliseconds(200) };
        var failure = await Assert.ThrowsAsync<IOException>(() => _bench.ConnectAsync(((IPEndPoint)silent.LocalEndpoint).Port, options).Bounded());
        Assert.IsType<TimeoutException>(failure.InnerException);
    }

    [Fact]
    public async Task Nothing_that_a_certificate_points_to_is_downloaded()
    {
        using var web = new TcpListener(IPAddress.Loopback, 0);
        web.Start();
        string[] urls = [$"http://{web.LocalEndpoint}/issuer"];
        var team = new TestAuthority("CN=team", _bench.Authority);
        TlsBench.Show(_bench.Client, TestAuthority.Create(new("CN=alice"), team.Certificate, (-1, 1), new X509AuthorityInformationAccessExtension(urls, urls)));
        await using TestServer server = _bench.Start(ClientAuth.Required);
        await RefusalAsync(server);
        Assert.False(web.Pending());
    }

    private static void ShowBad(Dictionary<string, string> end, string kind, TestAuthority authority)
    {
        X509Certificate2 issuer = kind switch
        {
            "stranger" => new TestAuthority("CN=other").Certificate,
            "namesake" => new TestAuthority(authority.Certificate.Subject).Certificate,
            "issued by a leaf" => authority.Issue("leaf"),
            _ => authority.Certificate,
        };
        X509Certificate2 bad = TestAuthority.Create(
            new("CN=bad"),
            issuer,
            kind switch { "expired" => (-2, -1), "early" => (1, 2), _ => (-1, 1) },
            kind == "for mail" ? [new X509EnhancedKeyUsageExtension([new("1.3.6.1.5.5.7.3.4")], critical: false)] : []);
        if (kind == "damaged")
        {
            bad = X509CertificateLoader.LoadCertificate([.. bad.RawData[..^1], (byte)~bad.RawData[^1]]).CopyWithPrivateKey(bad.GetECDsaPrivateKey()!);
        }

        TlsBench.Show(end, bad, issuer);
    }

    private async Task<string> RefusalAsync(TestServer server)
    {
        Exception failure = await Assert.ThrowsAnyAsync<Exception>(() => _bench.PrincipalAsync(server));
        Assert.True((failure as AuthenticationException ?? failure.InnerException) is AuthenticationException, failure.ToString());
        return failure.Message;
    }
}
