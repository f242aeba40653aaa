using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Transports;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Records;

namespace Barnabas.Network.Tests.Transports;

public sealed class SendFileTests
{
    [Fact]
    public void Sendfile_is_found_on_64_bit_Linux() => Assert.Equal(LinuxPaths.AreOn && Environment.Is64BitProcess, NativeSocket.HasSendFile);

    [Fact]
    public async Task Range_is_copied_if_there_is_no_sendfile()
    {
        using var file = new TestFile(300_000);
        using FileRegionSource region = file.Region(17, 200_000);
        byte[] expected = new byte[region.Length], received = new byte[region.Length];
        Assert.Equal(expected.Length, region.Read(0, expected));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var transport = new SocketTransport(await listener.AcceptSocketAsync()) { UsesSendFile = false };

        await Task.WhenAll(transport.SendAsync(region).AsTask(), client.GetStream().ReadExactlyAsync(received).AsTask()).Bounded();

        Assert.Equal(expected, received);
    }
}
