using System.Buffers.Binary;
using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Tiering.Layout;

/// <summary>
/// A log object that Aiven's plug-in has cut into chunks of equal size, each stored as a zstd frame. Immutable.
/// </summary>
internal sealed class CompressedChunks
{
    public const int MaxCount = 1 << 20;

    private const int SizesHeader = 9;

    /// <summary>The start of each chunk in the object, and the object's end.</summary>
    private readonly long[] _positions;

    /// <exception cref="InvalidDataException">The sizes do not fit each other.</exception>
    public CompressedChunks(int chunkBytes, int logBytes, ReadOnlySpan<int> storedSizes)
    {
        if (storedSizes.Length != CountOf(chunkBytes, logBytes))
        {
            throw new InvalidDataException($"{storedSizes.Length} chunks of {chunkBytes} bytes do not make {logBytes} bytes");
        }

        ChunkBytes = chunkBytes;
        _positions = new long[storedSizes.Length + 1];

        // A zstd frame is hardly larger than its content.
        long largest = Math.Min(chunkBytes, logBytes);
        largest += (largest / 128) + 128;
        for (int i = 0; i < storedSizes.Length; i++)
        {
            if (storedSizes[i] <= 0 || storedSizes[i] > largest)
            {
                throw new InvalidDataException($"chunk {i} cannot have {storedSizes[i]} bytes");
            }

            _positions[i + 1] = _positions[i] + storedSizes[i];
        }
    }

    /// <summary>The size of a chunk before compression. The last one may be shorter.</summary>
    public int ChunkBytes { get; }

    public int Count => _positions.Length - 1;

    /// <exception cref="InvalidDataException">There are more than <see cref="MaxCount"/>.</exception>
    public static int CountOf(int chunkBytes, int logBytes)
    {
        long count = ((long)logBytes + chunkBytes - 1) / chunkBytes;
        return count <= MaxCount ? (int)count : throw new InvalidDataException($"it has more than {MaxCount} chunks");
    }

    /// <summary>
    /// Decodes the sizes of a variable chunk index. They are a zstd frame with their count, the smallest size, the width of
    /// a difference, all sizes but the last as differences, and the last size. A single size follows the count directly.
    /// </summary>
    /// <exception cref="InvalidDataException">The bytes are in another format, or have another count.</exception>
    public static int[] DecodeSizes(ReadOnlySpan<byte> frame, int count)
    {
        using PooledBuffer decoded = Decompress(frame, SizesHeader + (count * sizeof(int)));
        ReadOnlySpan<byte> bytes = decoded.WrittenSpan;
        int width = count > 1 && bytes.Length >= SizesHeader ? bytes[SizesHeader - 1] : 1;
        int length = count > 1 ? SizesHeader + ((count - 1) * width) + sizeof(int) : (count + 1) * sizeof(int);
        if (width is < 1 or > sizeof(int) || bytes.Length != length || BinaryPrimitives.ReadInt32BigEndian(bytes) != count)
        {
            throw new InvalidDataException($"transformedChunks does not hold the sizes of {count} chunks");
        }

        int[] sizes = new int[count];
        for (int i = 0; i < count - 1; i++)
        {
            int difference = 0;
            foreach (byte digit in bytes.Slice(SizesHeader + (i * width), width))
            {
                difference = (difference << 8) | digit;
            }

            sizes[i] = unchecked(BinaryPrimitives.ReadInt32BigEndian(bytes[sizeof(int)..]) + difference);
        }

        if (count > 0)
        {
            sizes[^1] = BinaryPrimitives.ReadInt32BigEndian(bytes[^sizeof(int)..]);
        }

        return sizes;
    }

    /// <summary>Returns the range of the object that holds a range of the segment, which must be whole chunks.</summary>
    public (long Position, long Length) StoredRange(long position, int length)
    {
        long start = _positions[position / ChunkBytes];
        return (start, _positions[(position + length + ChunkBytes - 1) / ChunkBytes] - start);
    }

    /// <summary>Fills <paramref name="destination"/> from the bytes of its <see cref="StoredRange"/>.</summary>
    /// <exception cref="InvalidDataException">A chunk is damaged.</exception>
    public void Decompress(long position, ReadOnlySpan<byte> stored, Span<byte> destination)
    {
        for (long chunk = position / ChunkBytes; !destination.IsEmpty; chunk++)
        {
            int storedSize = (int)(_positions[chunk + 1] - _positions[chunk]);
            int size = Math.Min(ChunkBytes, destination.Length);
            using PooledBuffer plain = Decompress(stored[..storedSize], size);
            if (plain.Length != size)
            {
                throw new InvalidDataException($"chunk {chunk} has {plain.Length} bytes instead of {size}");
            }

            plain.WrittenSpan.CopyTo(destination);
            stored = stored[storedSize..];
            destination = destination[size..];
        }
    }

    private static PooledBuffer Decompress(ReadOnlySpan<byte> frame, int maxBytes)
    {
        try
        {
            return Compression.Decompress(CompressionCodec.Zstd, frame, maxBytes);
        }
        catch (InvalidRecordsException failure)
        {
            throw new InvalidDataException($"a zstd frame is damaged or holds more than {maxBytes} bytes", failure);
        }
    }
}
