using System.Net;
using System.Net.Sockets;
using System.Text;
using Barnabas.Memory;
using Barnabas.Testing.Time;
using Barnabas.Threading;
using Barnabas.WebConsole.Serving;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole.Tests.Serving;

public sealed class HttpPortTests : IAsyncLifetime
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);
    private static readonly byte[] Large = new byte[16 << 20];

    private readonly ManualTime _time = new();
    private readonly List<Socket> _sockets = [];
    private HttpPort _port = null!;
    private MemoryBudget _memory = null!;

    public async ValueTask InitializeAsync()
    {
        _memory = new MemoryBudget(4L * Large.Length, Threads.System, _time);
        _port = await HttpPort.OpenAsync(HttpAddress.Parse("127.0.0.1:0"), null, ServeAsync, _time, NullLoggerFactory.Instance, () => _memory);
    }

    public async ValueTask DisposeAsync()
    {
        _sockets.ForEach(static socket => socket.Dispose());
        await _port.DisposeAsync();
    }

    [Fact]
    public async Task A_connection_is_closed_if_it_sends_no_request_in_time()
    {
        Socket silent = await ConnectAsync(1), used = await ConnectAsync(1);
        Assert.True(await IsServedAsync(used));

        Task<bool> receiving = ReceivesAsync(silent);
        await Wait.UntilEndAsync(receiving, () => _time.Advance(HttpConnections.RequestTimeout));

        Assert.False(await receiving);
        Assert.True(await IsServedAsync(used));
    }

    [Fact]
    public async Task Idle_connections_of_several_addresses_make_room_for_a_new_one()
    {
        for (int i = 0; i < HttpConnections.MaxConnections; i++)
        {
            Assert.True(await IsServedAsync(await ConnectAsync(2 + (i % 3))));
        }

        Assert.True(await IsServedAsync(await ConnectAsync(1)));
        Assert.False(await Task.WhenAny(_sockets.Select(ReceivesAsync)).Unwrap());
    }

    [Fact]
    public async Task An_address_whose_connections_are_all_busy_gets_no_more_while_others_do()
    {
        for (int i = 0; i < HttpConnections.MaxPerAddress; i++)
        {
            Assert.True(await IsServedAsync(await ConnectAsync(2), "/endless"));
        }

        Assert.True(await IsTurnedAwayAsync(2));
        Assert.True(await IsServedAsync(await ConnectAsync(2), "/health/live"));
        Assert.True(await IsServedAsync(await ConnectAsync(1)));
    }

    [Fact]
    public async Task A_connection_that_does_not_read_makes_room_like_an_idle_one()
    {
        for (int i = 0; i < HttpConnections.MaxPerAddress; i++)
        {
            Assert.True(await IsServedAsync(await ConnectAsync(2), i == 0 ? "/large" : "/endless"));
        }

        Assert.True(await IsTurnedAwayAsync(2));
        await Wait.UntilAsync(async () => !await IsTurnedAwayAsync(2), () => _time.Advance(HttpConnections.StallTimeout));
    }

    [Fact]
    public async Task An_unread_response_holds_memory_until_others_need_it()
    {
        Assert.True(await IsServedAsync(await ConnectAsync(2), "/large"));
        Assert.Equal([new MemoryHolding("127.0.0.2", MemoryUse.Http, Large.Length)], _memory.Holdings());

        using var client = new HttpClient(new HttpClientHandler { UseProxy = false });
        string url = $"http://127.0.0.1:{_port.Address.Port}/large";
        using HttpResponseMessage refused = await client.GetAsync(url);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
        Assert.Contains("memory budget", await refused.Content.ReadAsStringAsync());

        await Wait.UntilAsync(
            () => Task.FromResult(_memory.TryReserve("others", MemoryUse.Http, Large.Length) is not null),
            () => _time.Advance(MemoryBudget.ShortageInterval));
    }

    private static async Task ServeAsync(HttpContext http)
    {
        if (http.Request.Path == "/large")
        {
            await http.Response.WriteInPiecesAsync(Large);
        }

        if (http.Request.Path == "/endless")
        {
            await http.Response.Body.FlushAsync();
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        }
    }

    private static async Task<bool> IsServedAsync(Socket socket, string path = "/")
    {
        await socket.SendAsync(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n"));
        return await ReceivesAsync(socket);
    }

    private static async Task<bool> ReceivesAsync(Socket socket)
    {
        try
        {
            return await socket.ReceiveAsync(new byte[1024]).WaitAsync(Bound) > 0;
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.ConnectionReset or SocketError.OperationAborted)
        {
            return false;
        }
    }

    /// <summary>The reset may arrive before the connection is reported as made.</summary>
    private async Task<bool> IsTurnedAwayAsync(int from)
    {
        try
        {
            return !await IsServedAsync(await ConnectAsync(from));
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            return true;
        }
    }

    private async Task<Socket> ConnectAsync(int from)
    {
        Assert.SkipWhen(from != 1 && OperatingSystem.IsMacOS(), "macOS has only one loopback address.");
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _sockets.Add(socket);
        socket.Bind(new IPEndPoint(IPAddress.Parse($"127.0.0.{from}"), 0));
        await socket.ConnectAsync(IPAddress.Loopback, _port.Address.Port);
        return socket;
    }
}
