using System.Net;
using System.Net.Sockets;
using Barnabas.Broker.Tests.Authentication;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Tests.Listeners;

/// <summary>A node that starts with a plaintext listener only.</summary>
public sealed class DynamicListenersTests : IAsyncLifetime
{
    private const string Protocols = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT";

    private readonly SaslNode _node = new();
    private readonly string _listeners = $"PLAINTEXT://127.0.0.1:{Ports.Next()},CONTROLLER://127.0.0.1:0";
    private readonly int _port = Ports.Next();

    public ValueTask InitializeAsync() => new(_node.StartAsync(("listeners", _listeners), ("listener.security.protocol.map", Protocols)));

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Listener_is_opened_survives_a_restart_and_is_closed_with_its_connections()
    {
        await AddAsync("PLAINTEXT");
        Assert.Contains("Security protocol cannot be updated", (await Assert.ThrowsAnyAsync<KafkaException>(() => AddAsync("SSL"))).Message);
        await _node.Broker.StopAsync();
        await InitializeAsync();
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _port);
        await client.GetStream().WriteAsync(new byte[] { 0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0 });
        await client.GetStream().ReadExactlyAsync(new byte[4]);

        await AlterAsync(ConfigAlteration.Delete("listeners"));

        await client.GetStream().CopyToAsync(Stream.Null).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(["PLAINTEXT"], _node.Broker.Listeners.Select(static listener => listener.Name));
        using var late = new TcpClient();
        await Assert.ThrowsAsync<SocketException>(() => late.ConnectAsync(IPAddress.Loopback, _port));
    }

    [Fact]
    public async Task First_sasl_listener_of_a_node_requires_a_login()
    {
        await AddAsync(
            "SASL_PLAINTEXT",
            ConfigAlteration.Set("listener.name.extra.plain.sasl.jaas.config", $"{SaslNode.PlainModule} required user_alice={SaslNode.Password};"));

        await using var stranger = AdminOf(SaslOptions.Plain("alice", "wrong"));
        await Assert.ThrowsAsync<KafkaAuthenticationException>(() => stranger.ListTopicsAsync());
        await using var alice = AdminOf(SaslNode.Alice);
        using var enough = new CancellationTokenSource();
        var asking = alice.ListTopicsAsync(cancellation: enough.Token);
        await Wait.UntilAsync(() => Task.FromResult(_node.Log.Contains("User:alice has logged in")));
        await enough.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asking);

        // Metadata v0 without a login: the connection is closed without a response.
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _port);
        await client.GetStream().WriteAsync(new byte[] { 0, 0, 0, 14, 0, 3, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0 });
        Assert.Equal(0, await client.GetStream().ReadAsync(new byte[1]));

        AdminClient AdminOf(SaslOptions sasl) =>
            new(new() { BootstrapServers = $"127.0.0.1:{_port}", SecurityProtocol = SecurityProtocol.SaslPlaintext, Sasl = sasl });
    }

    [Fact]
    public async Task Tls_listener_is_added_and_removed_together_with_its_stores()
    {
        using StoreFiles files = new();
        string store = files.Write("node.pem", files.Authority.Issue("node", "127.0.0.1"));
        const string Type = "listener.name.extra.ssl.keystore.type", Location = "listener.name.extra.ssl.keystore.location";

        await AddAsync("SSL", ConfigAlteration.Set(Type, "PEM"), ConfigAlteration.Set(Location, store));
        Assert.Contains("Listener EXTRA uses the certificate", _node.Log);

        await AlterAsync(ConfigAlteration.Delete("listeners"), ConfigAlteration.Delete(Type), ConfigAlteration.Delete(Location));
        await Wait.UntilAsync(() => Task.FromResult(_node.Broker.Listeners.Count == 1));
    }

    [Fact]
    public async Task Change_that_the_broker_could_not_follow_is_refused()
    {
        await RefusedAsync("no certificate", AddAsync("SSL"));
        await RefusedAsync("jaas", AddAsync("SASL_PLAINTEXT"));
        await RefusedAsync("cannot close or change the listener",
            AlterAsync(ConfigAlteration.Set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL")));
        using var other = new TcpListener(IPAddress.Loopback, _port);
        other.Start();
        await RefusedAsync($"port {_port}", AddAsync("PLAINTEXT"));

        Assert.Single(_node.Broker.Listeners);

        static async Task RefusedAsync(string reason, Task change) =>
            Assert.Contains(reason, (await Assert.ThrowsAnyAsync<KafkaException>(() => change)).Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task Listener_that_only_the_file_has_still_follows_changes_of_its_users()
    {
        await AlterAsync(ConfigAlteration.Set("listeners", _listeners), ConfigAlteration.Set("listener.security.protocol.map", Protocols));
        await _node.Broker.StopAsync();
        await _node.StartAsync(("listeners", $"{_listeners},SASL_PLAINTEXT://127.0.0.1:{_port}"));

        await AlterAsync(ConfigAlteration.Set(SaslNode.PlainKey, $"{SaslNode.PlainModule} required user_bob={SaslNode.Password};"));

        await using var alice = new AdminClient(
            new() { BootstrapServers = $"127.0.0.1:{_port}", SecurityProtocol = SecurityProtocol.SaslPlaintext, Sasl = SaslNode.Alice });
        await Assert.ThrowsAsync<KafkaAuthenticationException>(() => alice.ListTopicsAsync());
    }

    private async Task AddAsync(string protocol, params ConfigAlteration[] more)
    {
        await AlterAsync(
        [
            ConfigAlteration.Set("listeners", $"{_listeners},EXTRA://127.0.0.1:{_port}"),
            ConfigAlteration.Set("listener.security.protocol.map", $"{Protocols},EXTRA:{protocol}"),
            .. more,
        ]);
        await Wait.UntilAsync(() => Task.FromResult(_node.Broker.Listeners.Count == 2));
    }

    private async Task AlterAsync(params ConfigAlteration[] alterations)
    {
        await using var admin = new AdminClient(new() { BootstrapServers = _node.Address });
        (await admin.IncrementalAlterConfigsAsync(
            new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> { [ConfigResource.Broker(1)] = alterations })).EnsureSuccess();
    }
}
