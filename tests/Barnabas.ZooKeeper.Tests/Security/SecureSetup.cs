using System.Security.Cryptography.X509Certificates;
using Barnabas.Testing.Security;

namespace Barnabas.ZooKeeper.Tests.Security;

/// <summary>Key stores and JAAS files for one test, which Apache's programs and ours both read.</summary>
internal sealed class SecureSetup(Lab lab)
{
    private const string Script = "create /own secret auth::cdrwa\nget /own\ngetAcl /own\n";

    private readonly TestAuthority _authority = new();
    private readonly int _port = Ports.Next();

    public delegate Task<(int ExitCode, string Out, string Error)> RunShell(string[] arguments, string input, string javaOptions);

    /// <summary>A server that requires both TLS and SASL.</summary>
    public ServerFiles ConfigureServer() => lab.Configure(
    [
        $"secureClientPort={_port}", "secureClientPortAddress=127.0.0.1", "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
        "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "sessionRequireClientSASLAuth=true", .. Stores("ssl.", "Store"),
    ]);

    /// <summary>The given shell logs in to the running server. Ours is refused with a wrong password, with none, without TLS, and with an unknown certificate.</summary>
    public async Task AssertOnlyTrustedClientsGetInAsync(RunShell shell)
    {
        string address = $"127.0.0.1:{_port}";
        string[] trusted = [address, "-zk-tls-config-file", ClientFile(_authority)];

        var result = await shell(trusted, Script, Jaas());

        Assert.Equal((0, "Created /own\n"), (result.ExitCode, result.Error));
        Assert.All(["secret\n", "'sasl,'kafka\n", "'x509,'CN=peer\n"], line => Assert.Contains(line, result.Out));
        Assert.All(
            [
                await Lab.ShellAsync([.. trusted, "ls", "/"], javaOptions: Jaas("wrong")),
                await Lab.ShellAsync([.. trusted, "ls", "/"]),
                await Lab.ShellAsync([address, "ls", "/"], javaOptions: Jaas()),
                await Lab.ShellAsync([address, "-zk-tls-config-file", ClientFile(new("CN=stranger")), "ls", "/"], javaOptions: Jaas()),
            ],
            refused => Assert.Equal((1, false), (refused.ExitCode, refused.Out.Contains("zookeeper]"))));
    }

    /// <summary>The Java option that names a JAAS file with this password.</summary>
    public string Jaas(string password = "pässword") => "-Djava.security.auth.login.config=" + lab.Write(
        $$"""
        Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_kafka="{{password}}"; };
        Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="kafka" password="{{password}}"; };
        """);

    /// <summary>The keys for a key store and a trust store. The certificate is a trusted one, unless another issuer is given.</summary>
    public string[] Stores(string prefix, string store, TestAuthority? issuer = null, string host = "127.0.0.1")
    {
        (string keys, string trusted) = (lab.NewPath(".p12"), lab.NewPath(".pem"));
        File.WriteAllBytes(keys, (issuer ?? _authority).Issue("peer", host, "localhost").Export(X509ContentType.Pkcs12, "changeit"));
        File.WriteAllText(trusted, _authority.Certificate.ExportCertificatePem());
        return [$"{prefix}key{store}.location={keys}", $"{prefix}key{store}.password=changeit", $"{prefix}trust{store}.location={trusted}"];
    }

    private string ClientFile(TestAuthority issuer) =>
        lab.Write(["zookeeper.ssl.client.enable=true", "zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty", .. Stores("zookeeper.ssl.", "store", issuer)]);
}
