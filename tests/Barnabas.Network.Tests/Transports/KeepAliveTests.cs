using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Connecting;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Transports;

namespace Barnabas.Network.Tests.Transports;

public sealed class KeepAliveTests
{
    [Fact]
    public async Task Both_ends_of_an_idle_connection_send_a_probe_within_a_minute()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux shows the timers of sockets.");
        await using var server = new TestServer(ScriptedProcessor.Echo);
        await using KafkaConnection connection = await KafkaConnection.ConnectAsync("127.0.0.1", server.Port, new(), TimeProvider.System).Bounded();

        await Wait.UntilAsync(() => Task.FromResult(SecondsToProbes(server.Port).Count(static seconds => seconds <= 60) == 2));
    }

    [Fact]
    public void A_socket_that_lacks_the_options_of_TCP_still_works()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows refuses even keep-alive itself for UDP.");
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

        KeepAlive.TurnOn(socket);

        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Assert.True(socket.IsBound);
    }

    /// <summary>The keep-alive timers of the connections to a port. Their column is the kind of timer, which is 2, and hundredths of a second.</summary>
    private static IEnumerable<long> SecondsToProbes(int port) =>
        from table in (string[])["/proc/net/tcp", "/proc/net/tcp6"]
        where File.Exists(table)
        from line in File.ReadLines(table)
        let columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        where columns[1..3].Any(address => address.EndsWith($":{port:X4}", StringComparison.Ordinal))
        where columns[5].StartsWith("02:", StringComparison.Ordinal)
        select Convert.ToInt64(columns[5][3..], 16) / 100;
}
