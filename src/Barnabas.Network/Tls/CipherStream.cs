using System.Buffers;
using System.Net.Security;
using System.Runtime.CompilerServices;
using Barnabas.Network.Transports;
using Barnabas.Protocol.Wire;

namespace Barnabas.Network.Tls;

/// <summary>
/// The encrypted bytes between an <see cref="SslStream"/> and a transport. That stream would make a system call for each record of 16 KiB, so this one reads
/// ahead and collects what is written. It holds its large buffers only while bytes flow. One reader and one writer may use it at the same time.
/// </summary>
internal sealed class CipherStream(Transport transport) : SequentialStream(FileAccess.ReadWrite)
{
    /// <summary>Small enough to stay in the processor's cache between the system call and the cipher.</summary>
    public const int LargeBuffer = 256 * 1024;

    private const int RecordSize = 16 * 1024;

    private readonly byte[] _stage = new byte[2048];
    private readonly Lock _gate = new();
    private byte[]? _large;
    private ReadOnlyMemory<byte> _unread;
    private RecordPortions _portions;

    // Guarded by the lock, because on some platforms reading may write a reply.
    private byte[] _collected = [];
    private int _collectedBytes;

    /// <summary>During the handshake every write is sent at once.</summary>
    public bool IsHandshaking { get; set; } = true;

    /// <summary>The scheduler on which the handshake continues after each receive; null to stay on the receiving thread.</summary>
    public Action<Action>? HandshakeThreads { get; set; }

    /// <summary>How many decrypted bytes the reader is waiting for.</summary>
    public int Expected { get; set; }

    /// <summary>Whether the peer's first bytes look like TLS; null until it has sent something.</summary>
    public bool? PeerSpeaksTls { get; private set; }

    /// <summary>Whether the peer has closed its sending side.</summary>
    public bool HasEnded { get; private set; }

    public int CollectedBytes => _collectedBytes;

    /// <summary>With an empty buffer, waits until there is something to read.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _unread.IsEmpty ? ReceiveAsync(buffer) : new(TakeUnread(buffer.Span));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (IsHandshaking)
        {
            return transport.SendAsync(buffer, more: false);
        }

        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        lock (_gate)
        {
            int needed = _collectedBytes + buffer.Length;
            if (needed > _collected.Length)
            {
                byte[] larger = ArrayPool<byte>.Shared.Rent(needed < RecordSize ? needed : Math.Max(needed, LargeBuffer));
                _collected.AsSpan(0, _collectedBytes).CopyTo(larger);
                ArrayPool<byte>.Shared.Return(_collected);
                _collected = larger;
            }

            buffer.CopyTo(_collected.AsSpan(_collectedBytes));
            _collectedBytes = needed;
        }
    }

    /// <summary>Sends what has been written.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendCollectedAsync(bool more)
    {
        byte[] bytes;
        int count;
        lock (_gate)
        {
            (bytes, count, _collected, _collectedBytes) = (_collected, _collectedBytes, [], 0);
        }

        await transport.SendAsync(bytes.AsMemory(0, count), more).ConfigureAwait(false);
        ArrayPool<byte>.Shared.Return(bytes);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReceiveAsync(Memory<byte> destination)
    {
        // A read with an empty destination is the wait for the next record, which may be hours away. Any other is for the rest of a record.
        bool isFlowing = !IsHandshaking && (Expected > _stage.Length || !destination.IsEmpty);
        byte[] buffer = isFlowing ? _large = ArrayPool<byte>.Shared.Rent(Math.Min(Expected, LargeBuffer - (2 * RecordSize)) + (2 * RecordSize)) : _stage;
        _unread = buffer.AsMemory(0, await transport.ReceiveAsync(buffer).ConfigureAwait(false));
        HasEnded = _unread.IsEmpty;
        if (IsHandshaking && !HasEnded)
        {
            if (!(PeerSpeaksTls ??= TlsRecords.CanBeginWith(buffer[0])))
            {
                throw new IOException("The peer does not speak TLS.");
            }

            if (HandshakeThreads is { } threads)
            {
                await new ThreadHop(threads);
            }
        }

        return TakeUnread(destination.Span);
    }

    private int TakeUnread(Span<byte> destination)
    {
        int count = _portions.Take(_unread.Span[..Math.Min(destination.Length, _unread.Length)]);
        _unread.Span[..count].CopyTo(destination);
        _unread = _unread[count..];
        if (_unread.IsEmpty && _large is { } large)
        {
            (_large, _unread) = (null, default);
            ArrayPool<byte>.Shared.Return(large);
        }

        return count;
    }
}
