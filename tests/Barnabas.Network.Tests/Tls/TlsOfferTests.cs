using System.Net.Security;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Network.Security;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Tls;
using Barnabas.Testing.Security;

namespace Barnabas.Network.Tests.Tls;

public sealed class TlsOfferTests : IDisposable
{
    private const string Old = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", New = "TLS_AES_256_GCM_SHA384";
    private const SslProtocols Both = SslProtocols.Tls12 | SslProtocols.Tls13;

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData(Old, true)]
    [InlineData(Old, false)]
    [InlineData(New, true)]
    [InlineData(New, false)]
    public async Task Suites_of_one_version_are_enough(string suite, bool atServer)
    {
        SkipSuitesOnWindows(TlsSettings.Ciphers);
        Tls13.Require(when: suite == New);
        var bench = new TlsBench();
        (atServer ? bench.Server : bench.Client)[TlsSettings.Ciphers] = suite;
        await using TestServer server = bench.Start();
        Assert.Equal("ANONYMOUS", await bench.PrincipalAsync(server));
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public void Signal_and_suites_that_java_disables_are_skipped()
    {
        string list = $"{Old}, TLS_EMPTY_RENEGOTIATION_INFO_SCSV,SSL_RSA_WITH_3DES_EDE_CBC_SHA,TLS_RSA_WITH_NULL_SHA256,TLS_DH_anon_WITH_AES_128_GCM_SHA256";
        Assert.Equal([Enum.Parse<TlsCipherSuite>(Old)], TlsOffer.Of(Settings($"ssl.cipher.suites={list}", ""), TlsRole.Server).CipherSuites!.AllowedCipherSuites);
    }

    [Theory]
    [InlineData("ssl.enabled.protocols=", "", Both, Both)]
    [InlineData("ssl.protocol= tlsv1.2", "", Both, SslProtocols.Tls12)]
    [InlineData("ssl.protocol=TLSv1.2;ssl.enabled.protocols=TLSv1.3", "", SslProtocols.Tls13, SslProtocols.Tls13)]
    [InlineData("", "-Djdk.tls.server.protocols=TLSv1.3 -Djdk.tls.client.protocols=TLSv1,TLSv1.2", SslProtocols.Tls13, SslProtocols.Tls12)]
    [InlineData("ssl.enabled.protocols=TLSv1.2", "-Djdk.tls.server.protocols=TLSv1.3", SslProtocols.Tls12, SslProtocols.Tls12)]
    [InlineData("", $"-Djdk.tls.server.cipherSuites=\"{New}\"", SslProtocols.Tls13, Both)]
    [InlineData($"ssl.cipher.suites={Old}", $"-Djdk.tls.client.cipherSuites={New}", SslProtocols.Tls12, SslProtocols.Tls12)]
    [InlineData("ssl.provider=SunJSSE;ssl.trustmanager.algorithm=sunx509", "-Djdk.tls.ephemeralDHKeySize=2048 -Dcom.sun.net.ssl.checkRevocation=false", Both, Both)]
    public void Keys_and_options_choose_the_versions(string keys, string options, SslProtocols ofServer, SslProtocols ofClient) => Assert.Equal(
        (ofServer, ofClient), (TlsOffer.Of(Settings(keys, options), TlsRole.Server).Protocols, TlsOffer.Of(Settings(keys, options), TlsRole.Client).Protocols));

    [Theory]
    [InlineData("ssl.cipher.suites=47", "", "unknown suite 47")]
    [InlineData($"ssl.cipher.suites={Old}\u00a0", "", "unknown suite")]
    [InlineData("ssl.cipher.suites=TLS_RSA_WITH_NULL_SHA256", "", "ssl.cipher.suites has no secure suite")]
    [InlineData($"ssl.cipher.suites={Old};ssl.enabled.protocols=TLSv1.3", "", "ssl.cipher.suites has no secure suite")]
    [InlineData("ssl.provider=BCJSSE", "", "ssl.provider names a Java provider")]
    [InlineData("ssl.trustmanager.algorithm=Spiffe", "", "ssl.trustmanager.algorithm names a Java provider")]
    [InlineData("", "-Djdk.tls.server.protocols=TLSv1", "-Djdk.tls.server.protocols is TLSv1")]
    [InlineData("", "-Dcom.sun.net.ssl.checkRevocation=TRUE", "-Dcom.sun.net.ssl.checkRevocation is TRUE")]
    [InlineData("", "-Djdk.tls.namedGroups=secp384r1", "-Djdk.tls.namedGroups has 'secp384r1'")]
    [InlineData("", "-Djdk.tls.server.SignatureSchemes=ed25519", "-Djdk.tls.server.SignatureSchemes")]
    [InlineData("", "-Djava.security.properties=missing.security", "-Djava.security.properties=missing.security cannot be read")]
    public void Protection_that_cannot_be_given_is_refused(string keys, string options, string words)
    {
        TlsSettings settings = Settings(keys, options);
        Assert.Contains(words, Assert.Throws<SettingException>(() => TlsOffer.Of(settings, TlsRole.Server)).Message);
    }

    [Theory]
    [InlineData("networkaddress.cache.ttl=30\njdk.tls.disabledAlgorithms=SSLv3, TLSv1, \\\n  RC4, EC keySize < 224", null)]
    [InlineData("jdk.certpath.disabledAlgorithms=MD5, RSA keySize < 2048", "has 'RSA keySize < 2048'")]
    [InlineData("ocsp.enable=true", "revoked")]
    [InlineData("security.provider.1=org.bouncycastle.jcajce.provider.BouncyCastleFipsProvider", "security.provider.1")]
    public void File_of_security_properties_is_refused_only_for_what_does_not_hold_anyway(string text, string? words)
    {
        File.WriteAllText(_file, text);
        string? refusal = Record.Exception(() => TlsOffer.Of(Settings("", $"-Djava.security.properties=={_file}"), TlsRole.Client))?.Message;
        Assert.True(words is null ? refusal is null : refusal?.Contains(words) == true, refusal);
    }

    [Fact]
    public void Trust_store_of_java_takes_the_place_of_the_system_but_not_of_a_key()
    {
        TestAuthority ours = new("CN=ours"), other = new("CN=other");
        File.WriteAllBytes(_file, ours.Certificate.Export(X509ContentType.Pkcs12, "changeit"));
        string options = $"-Djavax.net.ssl.trustStore={_file} -Djavax.net.ssl.trustStorePassword=changeit";
        TlsIdentity alice = new(ours.Issue("alice"), [], "");

        Assert.Null(TlsTrust.Load(Settings("", options)).FaultOf(alice, TlsRole.Client));
        Assert.Contains("not in -Djavax.net.ssl.trustStore=", TlsTrust.Load(Settings("", options)).FaultOf(new TlsIdentity(other.Issue("bob"), [], ""), TlsRole.Client));
        Assert.NotNull(TlsTrust.Load(Settings($"{TlsSettings.TrustedPem}={other.Certificate.ExportCertificatePem()}", options)).FaultOf(alice, TlsRole.Client));
    }

    [Theory]
    [InlineData("-Djavax.net.ssl.trustStore=missing.jks")]
    [InlineData("-Djavax.net.ssl.trustStoreType=Windows-ROOT")]
    public void Trust_store_of_java_that_cannot_be_read_is_refused(string option)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows() && option.Contains("Windows"), "Windows has this store.");
        Assert.Contains(option, Assert.Throws<SettingException>(() => TlsTrust.Load(Settings("", option))).Message);
    }

    private static void SkipSuitesOnWindows(string settings) =>
        Assert.SkipWhen(OperatingSystem.IsWindows() && settings.Contains("cipher"), "Windows chooses the cipher suites.");

    private static TlsSettings Settings(string keys, string options)
    {
        SkipSuitesOnWindows(keys + options);
        var values = keys.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(static pair => pair.Split('=', 2))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);
        return new(values.GetValueOrDefault, static key => key, new(JavaOptions.Parse(options)));
    }
}
