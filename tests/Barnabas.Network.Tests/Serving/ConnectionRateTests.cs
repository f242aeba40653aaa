using Barnabas.Network.Serving;
using Barnabas.Network.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Network.Tests.Serving;

public sealed class ConnectionRateTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData("OUTSIDE", 90)]
    [InlineData("SLOW", 490)]
    [InlineData("BROKERS", 0)]
    public void Thousand_connections_take_as_long_as_the_lowest_rate_says_less_one_window(string listener, double seconds)
    {
        var rates = new ConnectionRates(static () => new() { OfServer = 10, OfListeners = new Dictionary<string, int> { ["SLOW"] = 2 }, ExemptListener = "BROKERS" }, _time);
        long began = _time.GetTimestamp();
        for (int i = 0; i < 1000; i++)
        {
            _time.Advance(rates.Accepted(listener));
        }

        Assert.Equal(seconds, _time.GetElapsedTime(began).TotalSeconds, 2);
    }

    [Fact]
    public async Task Listener_over_its_rate_lets_clients_wait_and_refuses_none()
    {
        await using var server = new TestServer(ScriptedProcessor.Echo, new() { Rates = new() { OfServer = 1, Window = Second }, ConnectionsMaxIdle = TimeSpan.Zero }, _time);
        using FrameClient first = await server.ConnectAsync(TransportKind.Socket), second = await server.ConnectAsync(TransportKind.Socket), third = await server.ConnectAsync(TransportKind.Socket);
        Task<bool> waiting = IsServedAsync(third);
        Assert.True(await IsServedAsync(second) && await IsServedAsync(first));
        Assert.Equal(2, server.Server.ConnectionCount);
        await Wait.UntilEndAsync(waiting, () => _time.Advance(Second));
        Assert.True(await waiting);
    }

    [Fact]
    public async Task Address_over_its_quota_is_held_and_closed_while_others_are_served()
    {
        var rates = new ConnectionRateLimits { OfAddress = static _ => 1, Window = Second };
        await using var server = new TestServer(ScriptedProcessor.Echo, new() { Rates = rates, ConnectionsMaxIdle = TimeSpan.Zero }, _time);
        Assert.True(await IsServedAsync(server.Attach(1)));
        Task<bool> excess = IsServedAsync(server.Attach(1));
        Assert.True(await IsServedAsync(server.Attach(2)));
        Assert.False(excess.IsCompleted);

        await Wait.UntilEndAsync(excess, () => _time.Advance(Second));
        Assert.False(await excess);
        await server.Log.LineAsync("connection_creation_rate");
        Assert.True(await IsServedAsync(server.Attach(1)));
    }

    private static async Task<bool> IsServedAsync(FrameClient client)
    {
        await client.SendAsync([1]);
        return await client.ReceiveAsync() is not null;
    }
}
