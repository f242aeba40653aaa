namespace Barnabas.Protocol.Records;

/// <summary>
/// Decompresses one large block of snappy, at once or in pieces. The library can do neither without a second buffer for the
/// whole block. After the size come elements: literal bytes, or copies of earlier output. Every call gets the same block.
/// </summary>
internal struct SnappyBlock
{
    private const int MaxInlineLiteral = 60;

    private readonly int _size;
    private int _position;
    private int _written;

    // What is left of the current element. A literal has no distance.
    private int _length;
    private int _distance;

    /// <param name="block">Begins with a valid size.</param>
    /// <param name="size">That size.</param>
    public SnappyBlock(ReadOnlySpan<byte> block, int size)
    {
        _size = size;
        _position = block.IndexOfAnyInRange((byte)0, (byte)0x7f) + 1;
    }

    public readonly int RemainingBytes => _size - _written;

    /// <summary>How far back the copies refer. Most compressors stay within 64 KiB, but the format does not require it.</summary>
    public static int MaxDistance(ReadOnlySpan<byte> block, int size)
    {
        var scan = new SnappyBlock(block, size);
        int max = 0;
        while (scan.RemainingBytes > 0)
        {
            scan.ReadElement(block);
            max = Math.Max(max, scan._distance);
            scan.Advance(scan._length);
        }

        return max;
    }

    /// <summary>Appends up to <paramref name="maxBytes"/>. The target must end with the output that they refer to.</summary>
    public void Read(ReadOnlySpan<byte> block, PooledBuffer target, int maxBytes)
    {
        int at = target.Length;
        int count = Math.Min(maxBytes, RemainingBytes);
        target.GetSpan(count);
        target.Advance(count);
        Span<byte> output = target.WrittenSpan;
        while (at < output.Length)
        {
            if (_length == 0)
            {
                ReadElement(block);
            }

            // A copy that is longer than its distance repeats its own output.
            ReadOnlySpan<byte> source = _distance == 0 ? block[_position..] : output.Slice(at - _distance, _distance);
            int step = Math.Min(Math.Min(_length, source.Length), output.Length - at);
            source[..step].CopyTo(output[at..]);
            at += step;
            Advance(step);
            if (step == _distance)
            {
                _distance *= 2;
            }
        }

        Require(RemainingBytes > 0 || _position == block.Length);
    }

    private static void Require(bool condition)
    {
        if (!condition)
        {
            throw SnappyCodec.Malformed();
        }
    }

    private void Advance(int bytes)
    {
        _length -= bytes;
        _written += bytes;
        _position += _distance == 0 ? bytes : 0;
    }

    private void ReadElement(ReadOnlySpan<byte> block)
    {
        int tag = (int)ReadNumber(block, 1);
        int kind = tag & 3;
        long length = (tag >> 2) + 1;
        long distance = 0;
        switch (kind)
        {
            case 0 when length > MaxInlineLiteral:
                length = ReadNumber(block, (int)length - MaxInlineLiteral) + 1;
                break;
            case 1:
                length = ((tag >> 2) & 7) + 4;
                distance = ((tag >> 5) << 8) + ReadNumber(block, 1);
                break;
            case 2:
                distance = ReadNumber(block, sizeof(ushort));
                break;
            case 3:
                distance = ReadNumber(block, sizeof(uint));
                break;
        }

        Require(length <= RemainingBytes);
        Require(kind == 0 ? length <= block.Length - _position : distance > 0 && distance <= _written);
        _length = (int)length;
        _distance = (int)distance;
    }

    private long ReadNumber(ReadOnlySpan<byte> block, int bytes)
    {
        Require(bytes <= block.Length - _position);
        long number = 0;
        for (int i = 0; i < bytes; i++)
        {
            number |= (long)block[_position++] << (8 * i);
        }

        return number;
    }
}
