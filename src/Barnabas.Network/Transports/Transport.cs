using System.Buffers;
using System.Net;
using Barnabas.Protocol.Records;

namespace Barnabas.Network.Transports;

/// <summary>
/// A connected, ordered, reliable stream of bytes in both directions: a socket, a TLS stream, or memory. One receive and one send may run at the same time, on
/// different threads. <see cref="Dispose"/> may be called from any thread and ends both, which then fail with an <see cref="IOException"/>, a
/// <see cref="System.Net.Sockets.SocketException"/> or an <see cref="ObjectDisposedException"/>.
/// </summary>
internal abstract class Transport : IDisposable
{
    /// <summary>With the overhead of a TLS record, it fits into a pooled buffer of 16 KiB.</summary>
    internal const int SmallPiece = 15 * 1024;

    private const int CopyChunk = 64 * 1024;

    private long _bytesSent;

    public abstract EndPoint? LocalEndPoint { get; }

    public abstract EndPoint? RemoteEndPoint { get; }

    /// <summary>Bytes that the layer below has accepted so far. Grows while a long send makes progress. Readable from any thread.</summary>
    public long BytesSent => Volatile.Read(ref _bytesSent);

    /// <summary>Like <see cref="BytesSent"/>, in the smallest steps that the transport can observe.</summary>
    internal virtual long SendProgress => BytesSent;

    /// <summary>Whether <see cref="ReceiveAsync"/> blocks the calling thread, which must then serve this connection alone.</summary>
    internal virtual bool BlocksWhileReceiving => false;

    /// <summary>The most memory that a send holds besides its bytes while it waits for the peer.</summary>
    internal virtual int SendBufferBytes => CopyChunk;

    /// <summary>The same if <see cref="SendsSmallPieces"/> is set.</summary>
    internal virtual int SmallSendBufferBytes => SmallPiece;

    /// <summary>Saves memory at the cost of more system calls. The sender sets it between sends.</summary>
    internal bool SendsSmallPieces { get; set; }

    /// <summary>Receives at least one byte. Returns 0 if the peer has closed its sending side.</summary>
    public abstract ValueTask<int> ReceiveAsync(Memory<byte> destination);

    /// <summary>
    /// Acknowledges the received bytes now, if the transport would delay that. A peer that uses Nagle's algorithm does not send
    /// the rest of a frame until the first part is acknowledged.
    /// </summary>
    internal virtual void AcknowledgeNow()
    {
    }

    /// <summary>
    /// Sends all of the bytes. Set <paramref name="more"/> if others follow at once, so that a last packet that is not full may wait for them.
    /// </summary>
    public abstract ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool more);

    /// <summary>Sends a whole file range, straight from the file if the transport can do that, otherwise through a pooled buffer.</summary>
    /// <exception cref="EndOfStreamException">The file is shorter than the range.</exception>
    public virtual async ValueTask SendAsync(FileRegionSource region)
    {
        for (int offset = 0; offset < region.Length;)
        {
            int ready = await region.PrepareAsync(offset).ConfigureAwait(false);
            await CopyAsync(region, offset, ready).ConfigureAwait(false);
            offset += ready;
        }
    }

    public abstract void Dispose();

    /// <summary>
    /// Sends a final message unchanged, and waits until the peer has closed the connection or sent a good deal more. Closing at once, with bytes unread, would
    /// reset the connection, and the peer might never see these. The caller limits the time.
    /// </summary>
    internal virtual async Task RejectAsync(ReadOnlyMemory<byte> finalMessage)
    {
        try
        {
            await SendAsync(finalMessage, more: false).ConfigureAwait(false);
            byte[] ignored = new byte[1024];
            for (int reads = 0; reads < 16 && await ReceiveAsync(ignored).ConfigureAwait(false) > 0; reads++)
            {
            }
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException or ObjectDisposedException)
        {
            // The connection is gone, which is what this waits for.
        }
    }

    protected void CountSent(long bytes) => Volatile.Write(ref _bytesSent, _bytesSent + bytes);

    /// <summary>
    /// Sends <paramref name="count"/> bytes of a range, starting <paramref name="offset"/> bytes into it, by copying them. They must be in memory already.
    /// </summary>
    protected async ValueTask CopyAsync(FileRegionSource region, int offset, int count)
    {
        int chunk = Math.Min(count, SendsSmallPieces ? SmallPiece : CopyChunk);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(chunk);
        try
        {
            while (count > 0)
            {
                int read = region.Read(offset, buffer.AsSpan(0, Math.Min(count, chunk)));
                if (read == 0)
                {
                    throw FileTooShort(region, offset);
                }

                await SendAsync(buffer.AsMemory(0, read), more: count > read).ConfigureAwait(false);
                offset += read;
                count -= read;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    internal static EndOfStreamException FileTooShort(FileRegionSource region, int offset) =>
        new($"The file ends at {region.Position + offset}, within a range of {region.Length} bytes from {region.Position}.");
}
