using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.LoadGenerator.Load;

/// <summary>
/// A socket that sends prepared frames and reads answers into one buffer. It does nothing else, so that the machine is the broker's. One
/// loop sends, one receives; they may be the same.
/// </summary>
internal sealed class LoadConnection(int bufferBytes = 1 << 17) : IDisposable
{
    private const int LengthSize = 4;

    /// <summary>Behind length, API key and version.</summary>
    private const int CorrelationOffset = 8;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private Stream _stream = Stream.Null;
    private byte[] _buffer = new byte[bufferBytes];
    private int _filled;
    private int _taken;
    private int _correlation;

    public async Task ConnectAsync(Server server, CancellationToken cancellation)
    {
        await _socket.ConnectAsync(server.Host, server.TlsPort ?? server.Port, cancellation);
        _stream = new NetworkStream(_socket);
        if (server.TlsPort is not null)
        {
            var tls = new SslStream(_stream);
            _stream = tls;
            await tls.AuthenticateAsClientAsync(
                new()
                {
                    // Without a host name no session is resumed, so every handshake is a full one. The load is made up, so any certificate will do.
                    TargetHost = "",
                    CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true },
                    RemoteCertificateValidationCallback = static (_, _, _, _) => true,
                },
                cancellation);
        }
    }

    /// <summary>Numbers the frame and sends it.</summary>
    public ValueTask SendAsync(Memory<byte> frame, CancellationToken cancellation)
    {
        Number(frame.Span);
        return _stream.WriteAsync(frame, cancellation);
    }

    /// <summary>Numbers the frame and sends it on the calling thread.</summary>
    public void Send(Span<byte> frame)
    {
        Number(frame);
        _stream.Write(frame);
    }

    /// <summary>The next answer without its length; valid until the next call.</summary>
    /// <exception cref="IOException">The broker closed the connection.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> ReceiveAsync(CancellationToken cancellation)
    {
        await FillAsync(LengthSize, cancellation);
        int length = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_taken));
        await FillAsync(LengthSize + length, cancellation);
        var frame = _buffer.AsMemory(_taken + LengthSize, length);
        _taken += LengthSize + length;
        return frame;
    }

    public void Dispose()
    {
        _socket.Dispose();
        _stream.Dispose();
    }

    private void Number(Span<byte> frame) => BinaryPrimitives.WriteInt32BigEndian(frame[CorrelationOffset..], ++_correlation);

    /// <summary>Reads until so many bytes are there that were not taken.</summary>
    private async ValueTask FillAsync(int wanted, CancellationToken cancellation)
    {
        while (_filled - _taken < wanted)
        {
            if (_taken > 0)
            {
                _buffer.AsSpan(_taken, _filled - _taken).CopyTo(_buffer);
                _filled -= _taken;
                _taken = 0;
            }

            if (_buffer.Length < wanted)
            {
                Array.Resize(ref _buffer, Math.Max(wanted, _buffer.Length * 2));
            }

            int read = await _stream.ReadAsync(_buffer.AsMemory(_filled), cancellation);
            if (read == 0)
            {
                throw new IOException("The broker closed a connection.");
            }

            _filled += read;
        }
    }
}
