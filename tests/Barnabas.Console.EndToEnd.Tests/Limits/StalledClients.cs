using System.Net;
using System.Net.Sockets;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>Connections to a port on loopback that send a request and read one byte of its response.</summary>
internal sealed class StalledClients(int port) : IDisposable
{
    private readonly Queue<Socket> _open = [];

    /// <summary>How many connections stay open.</summary>
    public int MaxOpen { get; set; }

    /// <summary>Returns how many of the connections got a response instead of being closed.</summary>
    public async Task<int> SendAsync(byte[] request, int connections)
    {
        bool[] answered = await Task.WhenAll(Enumerable.Range(0, connections).Select(_ => SendAsync(request))).WaitAsync(LimitedNode.Bound);
        CloseAllBut(MaxOpen);
        return answered.Count(static isAnswered => isAnswered);
    }

    public void Dispose() => CloseAllBut(0);

    private void CloseAllBut(int count)
    {
        while (_open.Count > count)
        {
            _open.Dequeue().Dispose();
        }
    }

    private async Task<bool> SendAsync(byte[] request)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };
        _open.Enqueue(socket);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        try
        {
            await socket.SendAsync(request);
            return await socket.ReceiveAsync(new byte[1]) > 0;
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.ConnectionReset or SocketError.Shutdown)
        {
            return false;
        }
    }
}
