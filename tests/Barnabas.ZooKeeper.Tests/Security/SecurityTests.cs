using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Security;

/// <summary>TLS and SASL with the files that Kafka's operators write.</summary>
public sealed class SecurityTests : Lab
{
    [Fact]
    public async Task A_client_needs_a_trusted_certificate_and_its_password()
    {
        var secure = new SecureSetup(this);
        await StartAsync(secure.ConfigureServer(), secure.Jaas());

        await secure.AssertOnlyTrustedClientsGetInAsync(ShellAsync);
    }

    [Fact]
    public async Task With_sslQuorum_only_servers_with_a_trusted_certificate_take_part()
    {
        var secure = new SecureSetup(this);
        ServerFiles[] files = ConfigureEnsemble(["sslQuorum=true", .. secure.Stores("ssl.quorum.", "Store")]);
        files[2].Add(secure.Stores("ssl.quorum.", "Store", new("CN=stranger")));
        var stranger = await StartAsync(files[2]);
        await StartAsync(files[0]);
        await StartAsync(files[1]);

        await (await ConnectAsync(files[0].Address)).DoAsync(Operation.Create("/a"));

        await (await ConnectAsync(files[1].Address)).DoAsync(Operation.Exists("/a"));
        Assert.Null(stranger.Mode);
    }
}
