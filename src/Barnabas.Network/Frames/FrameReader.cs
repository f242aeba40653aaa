using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Barnabas.Network.Transports;

namespace Barnabas.Network.Frames;

/// <summary>
/// Splits the bytes that a transport receives into frames: a big-endian length of four bytes, then that many bytes. One receive into a small staging buffer
/// reads a length and often several small frames; the rest of a larger frame is received straight into its own buffer. An idle connection holds only the
/// staging buffer. Owned by one receive loop.
/// </summary>
/// <param name="transport">Where the bytes come from.</param>
/// <param name="pool">Provides the frame buffers.</param>
/// <param name="stageSize">Size of the staging buffer, in bytes.</param>
/// <param name="beforeWait">Called before a receive that has to wait for the peer.</param>
internal sealed class FrameReader(Transport transport, FramePool pool, int stageSize, Action? beforeWait = null)
{
    public const int LengthSize = sizeof(int);

    /// <summary>
    /// The maximum allocation for a frame based on its claimed length alone. When these bytes have arrived, the buffer grows by a factor of
    /// <see cref="Growth"/>, so a peer cannot reserve memory without sending data.
    /// </summary>
    private const int FirstChunk = 64 * 1024;
    private const int Growth = 32;

    private readonly byte[] _stage = new byte[Math.Max(stageSize, LengthSize)];
    private int _start;
    private int _end;

    /// <summary>The largest frame so far. It counts as data that has arrived, so a peer that keeps sending large frames has none of them copied.</summary>
    private int _largest;

    /// <summary>
    /// Whether to call <see cref="Transport.AcknowledgeNow"/> before waiting for the rest of a frame. librdkafka writes a request
    /// as several TLS records, and its releases before 2025 use Nagle's algorithm by default.
    /// </summary>
    internal bool AcknowledgesPartialFrames { get; init; }

    /// <summary>Counts the bytes of frames that had to be waited for. Any thread may read it.</summary>
    internal long BodyBytesReceived { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The bytes that have arrived after the length that was read last.</summary>
    internal ReadOnlySpan<byte> StagedBody => _stage.AsSpan((_start + LengthSize).._end);

    /// <summary>Returns the length that the next frame claims, or -1 if the peer closed its side between two frames.</summary>
    /// <exception cref="EndOfStreamException">The peer closed its side within the length field.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReadLengthAsync()
    {
        while (_end - _start < LengthSize)
        {
            if (_start != 0)
            {
                _stage.AsSpan(_start, _end - _start).CopyTo(_stage);
                _end -= _start;
                _start = 0;
            }

            int received = await ReceiveAsync(_stage.AsMemory(_end), isWithinFrame: _end > 0).ConfigureAwait(false);
            if (received == 0)
            {
                return _end == 0 ? -1 : throw new EndOfStreamException("The peer closed the connection within a frame.");
            }

            _end += received;
        }

        int length = BinaryPrimitives.ReadInt32BigEndian(_stage.AsSpan(_start));
        // The method returns -1 for the end of the stream, so a length of -1 from the peer must fail here, like any other negative one.
        return length < 0 ? throw new InvalidFrameException($"negative frame length {length}") : length;
    }

    /// <summary>Reads the frame whose length was read last. It starts at the beginning of a pooled buffer, which the caller returns.</summary>
    /// <exception cref="EndOfStreamException">The peer closed its side within the frame.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<byte[]> ReadBodyAsync(int length)
    {
        _start += LengthSize;
        int have = Math.Min(length, _end - _start);
        byte[] buffer = pool.Rent((int)Math.Min(length, Math.Max(FirstChunk, (long)_largest * Growth)));
        try
        {
            _stage.AsSpan(_start, have).CopyTo(buffer);
            _start += have;
            while (have < length)
            {
                if (have == buffer.Length)
                {
                    buffer = Grow(buffer, length);
                }

                // Asking for more saves the receive for the next length, or shows that no frame follows.
                int limit = (int)Math.Min((long)length + _stage.Length, buffer.Length);
                int received = await ReceiveAsync(buffer.AsMemory(have, limit - have), isWithinFrame: true).ConfigureAwait(false);
                if (received == 0)
                {
                    throw new EndOfStreamException("The peer closed the connection within a frame.");
                }

                have += received;
                BodyBytesReceived += received;
            }

            if (have > length)
            {
                buffer.AsSpan(length..have).CopyTo(_stage);
                _start = 0;
                _end = have - length;
            }

            _largest = Math.Max(_largest, length);
            return buffer;
        }
        catch
        {
            pool.Return(buffer);
            throw;
        }
    }

    private ValueTask<int> ReceiveAsync(Memory<byte> destination, bool isWithinFrame)
    {
        ValueTask<int> receive = transport.ReceiveAsync(destination);
        if (!receive.IsCompleted)
        {
            beforeWait?.Invoke();
            if (isWithinFrame && AcknowledgesPartialFrames)
            {
                transport.AcknowledgeNow();
            }
        }

        return receive;
    }

    private byte[] Grow(byte[] full, int length)
    {
        byte[] larger = pool.Rent((int)Math.Min(length, (long)full.Length * Growth));
        full.CopyTo(larger, 0);
        pool.Return(full);
        return larger;
    }
}
