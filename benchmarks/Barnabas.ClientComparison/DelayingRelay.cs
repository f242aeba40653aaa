using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Barnabas.ClientComparison;

/// <summary>
/// Forwards connections between two ports of the loopback address, with a round trip of 80 ms. Like a TCP window at Linux's
/// default limit, it lets 4 MiB through in a round trip. It has no slow start and loses nothing.
/// </summary>
internal sealed class DelayingRelay : IDisposable
{
    private const int ChunkBytes = 64 * 1024;
    private const int ChunksOneWay = 32;

    private static readonly TimeSpan OneWay = TimeSpan.FromMilliseconds(40);

    private readonly TcpListener _listener;
    private readonly int _target;

    public DelayingRelay(int port, int target)
    {
        _target = target;
        _listener = new TcpListener(IPAddress.Loopback, port);
        _listener.Start();
        _ = AcceptAsync();
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        // Disposal ends the loop with an exception.
        while (true)
        {
            _ = RelayAsync(await _listener.AcceptTcpClientAsync());
        }
    }

    private async Task RelayAsync(TcpClient client)
    {
        using (client)
        {
            using var broker = new TcpClient { NoDelay = true };
            client.NoDelay = true;
            await broker.ConnectAsync(IPAddress.Loopback, _target);

            // When one side closes or fails, both connections are closed, which the client under test notices.
            await Task.WhenAny(ForwardAsync(client.GetStream(), broker.GetStream()), ForwardAsync(broker.GetStream(), client.GetStream()));
        }
    }

    private static Task<Task> ForwardAsync(NetworkStream source, NetworkStream target)
    {
        var held = Channel.CreateBounded<(long ReadAt, ReadOnlyMemory<byte> Bytes)>(ChunksOneWay);
        return Task.WhenAny(ReadAsync(), WriteAsync());

        async Task ReadAsync()
        {
            byte[] buffer = new byte[ChunkBytes];
            while (await source.ReadAsync(buffer) is > 0 and int count)
            {
                await held.Writer.WaitToWriteAsync();
                await held.Writer.WriteAsync((Stopwatch.GetTimestamp(), buffer[..count]));
            }
        }

        async Task WriteAsync()
        {
            await foreach (var (readAt, bytes) in held.Reader.ReadAllAsync())
            {
                TimeSpan left = OneWay - Stopwatch.GetElapsedTime(readAt);
                await Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero);
                await target.WriteAsync(bytes);
            }
        }
    }
}
