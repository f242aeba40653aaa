using Barnabas.Network.Transports;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Network.Frames;

/// <summary>
/// Sends frames with few system calls: small pieces, of one frame or of several, are gathered in one buffer; large pieces are sent in place, and file ranges
/// straight from the file. Owned by one send loop.
/// </summary>
/// <param name="transport">Where the bytes go.</param>
/// <param name="pool">Provides the gather buffer, which is held only while sending.</param>
/// <param name="copiedRegionBytes">File ranges up to this size are copied into the gather buffer.</param>
internal sealed class FrameSender(Transport transport, FramePool pool, int copiedRegionBytes)
{
    private const int MaxGather = 64 * 1024;
    private const int MaxCopiedPiece = 16 * 1024;

    private byte[] _gather = [];
    private int _gathered;

    /// <summary>Writes the frame length, which excludes the length field itself, into the first four bytes.</summary>
    public static void SetLength(MessageWriter frame) => frame.PatchInt32(0, checked((int)(frame.TotalLength - FrameReader.LengthSize)));

    /// <summary>Set for a node's connections, which send in small pieces unless it has room for larger buffers.</summary>
    internal Func<int, IDisposable?>? TryReserveBuffers { get; init; }

    /// <summary>Sends whole frames in order. Their owner must keep them until the returned task is complete.</summary>
    public ValueTask SendAsync(IReadOnlyList<MessageWriter> frames) =>
        frames is [{ Splices.Count: 0 } single] && (TryReserveBuffers is null || single.Position <= Transport.SmallPiece)
            ? transport.SendAsync(single.WrittenMemory, more: false)
            : GatherAsync(frames);

    /// <summary>The memory that a frame takes until it is sent in small pieces.</summary>
    internal long MemoryOf(MessageWriter frame) => frame.Capacity
        + (frame.Splices.Count > 0 ? Math.Min(GatheredBytes(frame), MaxCopiedPiece) : 0)
        + Math.Min(frame.TotalLength, transport.SmallSendBufferBytes);

    private async ValueTask GatherAsync(IReadOnlyList<MessageWriter> frames)
    {
        using IDisposable? reserved = RentBuffers(frames);
        try
        {
            for (int i = 0; i < frames.Count; i++)
            {
                ReadOnlyMemory<byte> written = frames[i].WrittenMemory;
                int sent = 0;
                for (int j = 0; j < frames[i].Splices.Count; j++)
                {
                    Splice splice = frames[i].Splices[j];
                    await SendAsync(written[sent..splice.Position]).ConfigureAwait(false);
                    await SendAsync((FileRegionSource)splice.Source).ConfigureAwait(false);
                    sent = splice.Position;
                }

                await SendAsync(written[sent..]).ConfigureAwait(false);
            }

            await FlushAsync(more: false).ConfigureAwait(false);
        }
        finally
        {
            pool.Return(_gather);
            _gather = [];
            _gathered = 0;
        }
    }

    /// <summary>Returns the reservation for what they take beyond <see cref="MemoryOf"/>, if any.</summary>
    private IDisposable? RentBuffers(IReadOnlyList<MessageWriter> frames)
    {
        long total = 0;
        long gathered = 0;
        for (int i = 0; i < frames.Count; i++)
        {
            total += frames[i].TotalLength;
            gathered += GatheredBytes(frames[i]);
        }

        int size = (int)Math.Min(gathered, MaxGather);
        int extra = Math.Max(size - MaxCopiedPiece, 0)
            + (total > Transport.SmallPiece ? transport.SendBufferBytes - transport.SmallSendBufferBytes : 0);
        IDisposable? reserved = extra > 0 ? TryReserveBuffers?.Invoke(extra) : null;
        transport.SendsSmallPieces = extra > 0 && TryReserveBuffers is not null && reserved is null;
        _gather = pool.Rent(transport.SendsSmallPieces ? Math.Min(size, MaxCopiedPiece) : size);
        return reserved;
    }

    /// <summary>An upper bound.</summary>
    private long GatheredBytes(MessageWriter frame)
    {
        long bytes = frame.Position;
        for (int i = 0; i < frame.Splices.Count; i++)
        {
            int length = frame.Splices[i].Source.Length;
            bytes += length <= copiedRegionBytes ? length : 0;
        }

        return bytes;
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> piece)
    {
        if (piece.Length > MaxCopiedPiece)
        {
            await FlushAsync(more: true).ConfigureAwait(false);
            await transport.SendAsync(piece, more: false).ConfigureAwait(false);
            return;
        }

        if (piece.Length > _gather.Length - _gathered)
        {
            await FlushAsync(more: true).ConfigureAwait(false);
        }

        piece.CopyTo(_gather.AsMemory(_gathered));
        _gathered += piece.Length;
    }

    private async ValueTask SendAsync(FileRegionSource region)
    {
        if (region.Length > copiedRegionBytes || region.Length > Math.Min(_gather.Length, MaxGather))
        {
            await FlushAsync(more: true).ConfigureAwait(false);
            await transport.SendAsync(region).ConfigureAwait(false);
            return;
        }

        if (region.Length > _gather.Length - _gathered)
        {
            await FlushAsync(more: true).ConfigureAwait(false);
        }

        for (int offset = 0; offset < region.Length;)
        {
            if (!region.TryRead(offset, _gather.AsSpan(_gathered, region.Length - offset), out int read))
            {
                // Some file systems refuse every read that must not wait, even of bytes that have just been loaded.
                int ready = await region.PrepareAsync(offset).ConfigureAwait(false);
                read = region.Read(offset, _gather.AsSpan(_gathered, ready));
            }

            if (read == 0)
            {
                throw Transport.FileTooShort(region, offset);
            }

            offset += read;
            _gathered += read;
        }
    }

    private ValueTask FlushAsync(bool more)
    {
        if (_gathered == 0)
        {
            return ValueTask.CompletedTask;
        }

        ReadOnlyMemory<byte> gathered = _gather.AsMemory(0, _gathered);
        _gathered = 0;
        return transport.SendAsync(gathered, more);
    }
}
