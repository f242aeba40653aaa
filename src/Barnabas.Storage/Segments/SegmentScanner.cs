using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Segments;

/// <summary>Reads the batches of a segment file in order, in large sequential reads. For one pass by one thread.</summary>
internal ref struct SegmentScanner(IDiskFile file, long position, long end, ScanBuffer buffer)
{
    private long _bufferStart = position;
    private int _buffered;
    private long _next = position;

    /// <summary>Where the current batch starts in the file or, after the last batch, where the first bytes start that are not a whole batch.</summary>
    public readonly long Position => Frame.Size == 0 ? _next : _next - Frame.Size;

    public BatchFrame Frame { get; private set; }

    /// <summary>All bytes of the current batch.</summary>
    public readonly ReadOnlyMemory<byte> Batch => buffer.Bytes.AsMemory((int)(_next - Frame.Size - _bufferStart), (int)Frame.Size);

    /// <summary>Why the scan ended before the end of the range, or null if it did not.</summary>
    public string? Fault { get; private set; }

    public bool MoveNext()
    {
        Frame = default;
        if (_next == end)
        {
            return false;
        }

        Fill(BatchFrame.HeaderSize);
        if (!BatchFrame.TryParse(Available, out BatchFrame frame))
        {
            Fault = end - _next < BatchFrame.HeaderSize ? "the file ends within a batch header" : "a batch header is not valid";
            return false;
        }

        if (frame.Size > end - _next)
        {
            Fault = $"the batch has {frame.Size} bytes, but the file has only {end - _next} left";
            return false;
        }

        Fill((int)frame.Size);
        if (Available.Length < frame.Size)
        {
            Fault = "the file ends within a batch";
            return false;
        }

        Frame = frame;
        _next += frame.Size;
        return true;
    }

    /// <summary>Whether the CRC of the current batch is correct. If not, <see cref="Fault"/> is set.</summary>
    public bool CheckBatch()
    {
        if (Frame.HasValidCrc(Batch.Span))
        {
            return true;
        }

        Fault = $"the CRC of the batch at offset {Frame.BaseOffset} does not match";
        return false;
    }

    private readonly ReadOnlySpan<byte> Available => buffer.Bytes.AsSpan((int)(_next - _bufferStart), _buffered - (int)(_next - _bufferStart));

    private void Fill(int size)
    {
        if (Available.Length >= size)
        {
            return;
        }

        int rest = Available.Length;
        Available.CopyTo(buffer.Bytes);
        _bufferStart = _next;
        buffer.Fit(size, end - _next, rest);

        int wanted = (int)Math.Min(buffer.Bytes.Length - rest, end - _next - rest);
        _buffered = rest + (wanted > 0 ? file.Read(buffer.Bytes.AsSpan(rest, wanted), _next + rest) : 0);
    }
}
