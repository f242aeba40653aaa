using Barnabas.Network.Serving;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Configuration;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging.Abstractions;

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

    [Theory]
    [InlineData("hostnameVerification=true", "client.example", false)]
    [InlineData("clientHostnameVerification=true", "client.example", false)]
    [InlineData("hostnameVerification=true", "127.0.0.1", true)]
    [InlineData("hostnameVerification=true\nssl.quorum.clientHostnameVerification=false", "client.example", true)]
    [InlineData("hostnameVerification=", "client.example", true)]
    public async Task If_told_to_a_server_admits_only_certificates_for_the_hosts_of_the_ensemble(string setting, string host, bool isAdmitted)
    {
        var secure = new SecureSetup(this);
        ServerFiles[] files = ConfigureEnsemble(["sslQuorum=true", $"ssl.quorum.{setting}", .. secure.Stores("ssl.quorum.", "Store")]);
        files[1].Add(secure.Stores("ssl.quorum.", "Store", host: host));
        var ends = Array.ConvertAll(files[..2], file => ZooKeeperConfiguration.Read(file.Configuration, _ => null).Options.Ensemble.Tls!.Value);
        await using var listener = new Listener("server.1", "127.0.0.1", 0, ends[0].Server, new SocketServerOptions(), TimeProvider.System, NullLogger.Instance);
        listener.Start(async peer =>
        {
            peer.Channel.Send([1]);
            await peer.Channel.PeekLengthAsync();
        });

        var refusal = await Record.ExceptionAsync(async () =>
        {
            using var channel = await FrameChannel.OpenAsync(Tcp.DialAsync, ends[1].Client, "127.0.0.1", listener.Endpoint.Port, Threads.System, default);
            await channel.ReceiveAsync(1);
        });

        Assert.Equal(isAdmitted, refusal is null);
    }
}
