using System.Net;
using System.Net.Sockets;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Forwards a loopback port of this machine to the same loopback port in a network namespace, so that any client can reach a node there.</summary>
internal sealed class PortRelay : IDisposable
{
    private readonly NetworkNamespace _network;
    private readonly IPEndPoint _address;
    private readonly TcpListener _listener;

    public PortRelay(NetworkNamespace network, int port)
    {
        _network = network;
        _address = new(IPAddress.Loopback, port);
        _listener = new(_address);
        _listener.Start();
        _ = Task.Run(AcceptAsync);
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                _ = ForwardAsync(await _listener.AcceptTcpClientAsync());
            }
        }
        catch (Exception failure) when (failure is SocketException or InvalidOperationException)
        {
            // The relay has been disposed. Its connections end with the node.
        }
    }

    private async Task ForwardAsync(TcpClient accepted)
    {
        using TcpClient client = accepted;
        try
        {
            using TcpClient node = _network.NewClient();
            client.NoDelay = node.NoDelay = true;
            await node.ConnectAsync(_address);
            NetworkStream near = client.GetStream(), far = node.GetStream();
            await await Task.WhenAny(near.CopyToAsync(far), far.CopyToAsync(near));
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            // One side is gone, and closing the connections tells the other.
        }
    }
}
