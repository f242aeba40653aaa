using System.Net;
using System.Net.Sockets;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;

namespace Barnabas.Servers.EndToEnd.Tests.ObjectStores;

public sealed class StoreProxyTests
{
    private readonly Dictionary<string, string> _settings = new()
    {
        ["storage.aws.access.key.id"] = "id",
        ["storage.aws.secret.access.key"] = "secret",
    };

    [Fact]
    public async Task An_error_names_the_proxy_without_its_password()
    {
        using var proxy = new CompanyProxy { Response = (403, "") };
        using IObjectStore store = Open("http://store.invalid");

        var failure = await Assert.ThrowsAsync<ObjectStoreException>(() => store.DeleteAsync("key", default));

        proxy.AssertIsNamedIn(failure.ToString());
    }

    [Fact]
    public async Task A_store_on_loopback_is_called_directly()
    {
        using var proxy = new CompanyProxy();
        string url = $"http://127.0.0.1:{Ports.Next()}/";
        using HttpListener server = new() { Prefixes = { url } };
        server.Start();
        using IObjectStore store = Open(url);

        Task deletion = store.DeleteAsync("key", default);
        HttpListenerContext call = await server.GetContextAsync().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Contains("Barnabas/", call.Request.UserAgent);
        Assert.DoesNotContain("user-agent", call.Request.Headers["Authorization"] ?? "");
        var response = call.Response;
        response.StatusCode = (int)HttpStatusCode.NoContent;
        response.Close();
        await deletion;

        Assert.Empty(proxy.Requests);
    }

    [Fact]
    public async Task A_configured_tunnel_gets_the_requests_to_loopback_too()
    {
        using var tunnel = new TcpListener(IPAddress.Loopback, 0);
        tunnel.Start();
        _settings["storage.proxy.host"] = "127.0.0.1";
        _settings["storage.proxy.port"] = $"{((IPEndPoint)tunnel.LocalEndpoint).Port}";
        using IObjectStore store = Open($"http://127.0.0.1:{Ports.Next()}");
        using var stop = new CancellationTokenSource();

        Task deletion = store.DeleteAsync("key", stop.Token);
        using TcpClient client = await tunnel.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromSeconds(30));

        const int SocksVersion = 5;
        Assert.Equal(SocksVersion, client.GetStream().ReadByte());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => deletion);
    }

    private IObjectStore Open(string endpoint) => ObjectStoreFactory.Open(
        StoreAddress.Parse($"s3://bucket/prefix?region=us-east-1&endpoint={endpoint}", _settings),
        new StoreContext(Threads.System, TimeProvider.System));
}
