using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Text;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Transports;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Network.Tests.Transports;

/// <summary>On a system that offers BBR, whether or not it is the default there.</summary>
public sealed class PacingTests
{
    private const int TcpLevel = 6;
    private const int TcpCongestion = 13;

    [Fact]
    public async Task Connection_within_the_machine_is_never_paced()
    {
        using Socket listener = Listener("bbr");
        var pacing = Pacing.TakeFrom(listener);
        Assert.NotNull(pacing);
        (Socket client, Socket accepted) = await ConnectAsync(listener, IPAddress.Loopback);
        using (client)
        using (accepted)
        {
            Assert.Equal("reno", CongestionControlOf(accepted));
            pacing.GiveBack(accepted);
            Assert.Equal("reno", CongestionControlOf(accepted));
        }
    }

    [Fact]
    public async Task Connection_from_elsewhere_gets_back_what_the_system_chose()
    {
        IPAddress elsewhere = NetworkInterface.GetAllNetworkInterfaces()
            .Where(card => card.OperationalStatus == OperationalStatus.Up)
            .SelectMany(card => card.GetIPProperties().UnicastAddresses, (_, address) => address.Address)
            .FirstOrDefault(address => address.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(address))
            ?? throw Skipped("This machine has no address but loopback.");
        using Socket listener = Listener("bbr");
        var pacing = Pacing.TakeFrom(listener);
        Assert.NotNull(pacing);
        (Socket client, Socket accepted) = await ConnectAsync(listener, elsewhere);
        using (client)
        using (accepted)
        {
            Assert.Equal("reno", CongestionControlOf(accepted));
            pacing.GiveBack(accepted);
            Assert.Equal("bbr", CongestionControlOf(accepted));
        }
    }

    [Fact]
    public void Other_congestion_control_stays()
    {
        using Socket listener = Listener("reno");
        Assert.Null(Pacing.TakeFrom(listener));
        Assert.Equal("reno", CongestionControlOf(listener));
    }

    private static Socket Listener(string congestionControl)
    {
        if (!LinuxPaths.AreOn)
        {
            throw Skipped("Only Linux lets a socket choose its congestion control.");
        }

        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.SetRawSocketOption(TcpLevel, TcpCongestion, Encoding.ASCII.GetBytes(congestionControl));
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw Skipped($"This system does not offer {congestionControl}.");
        }

        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    private static async Task<(Socket Client, Socket Accepted)> ConnectAsync(Socket listener, IPAddress from)
    {
        listener.Listen();
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.Bind(new IPEndPoint(from, 0));
        await client.ConnectAsync(listener.LocalEndPoint!).Bounded();
        return (client, await listener.AcceptAsync().Bounded());
    }

    private static string CongestionControlOf(Socket socket)
    {
        byte[] name = new byte[16];
        socket.GetRawSocketOption(TcpLevel, TcpCongestion, name);
        return Encoding.ASCII.GetString(name).TrimEnd('\0');
    }

    private static Exception Skipped(string reason)
    {
        Assert.Skip(reason);
        return new InvalidOperationException(reason);
    }
}
