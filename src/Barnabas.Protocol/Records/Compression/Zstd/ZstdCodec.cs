namespace Barnabas.Protocol.Records;

/// <summary>
/// Zstandard frames (KIP-110), with or without a content size. Stateless and thread-safe; the library allocates its working memory for each call.
/// </summary>
/// <param name="library">Null for the system's library if there is one, else the managed one. Either is loaded at its first use.</param>
internal sealed class ZstdCodec(IZstdLibrary? library = null) : ICompressionCodec
{
    private const int ChunkSize = 64 * 1024;

    public CompressionCodec Codec => CompressionCodec.Zstd;

    public CompressionLevels Levels { get; } = new(-131_072, 22, 3);

    private IZstdLibrary Library => library ?? (IZstdLibrary?)SystemZstd.Instance ?? ManagedZstd.Instance;

    public unsafe void Compress(ReadOnlySpan<byte> source, int level, PooledBuffer target)
    {
        Span<byte> frame = target.GetSpan(checked((int)Library.CompressBound((nuint)source.Length)));
        nuint size;
        fixed (byte* from = source, to = frame)
        {
            size = Library.Compress(to, (nuint)frame.Length, from, (nuint)source.Length, level);
        }

        if (Library.IsError(size))
        {
            throw new InvalidOperationException($"zstd failed to compress {source.Length} bytes at level {level}.");
        }

        target.Advance((int)size);
    }

    public unsafe void Decompress(ReadOnlySpan<byte> source, int maxBytes, PooledBuffer target)
    {
        nint context = Library.CreateContext();
        if (context == 0)
        {
            throw new InvalidOperationException("zstd could not allocate a decompression context.");
        }

        try
        {
            fixed (byte* from = source)
            {
                ReadFrames(context, new ZstdBuffer { Bytes = from, Size = (nuint)source.Length }, maxBytes, target);
            }
        }
        finally
        {
            Library.FreeContext(context);
        }
    }

    private unsafe void ReadFrames(nint context, ZstdBuffer input, int maxBytes, PooledBuffer target)
    {
        long limit = (long)target.Length + maxBytes;
        while (true)
        {
            Span<byte> free = target.GetSpan(ChunkSize);
            nuint before = input.Position;
            nuint hint;
            ZstdBuffer output;
            fixed (byte* to = free)
            {
                output = new ZstdBuffer { Bytes = to, Size = (nuint)free.Length };
                hint = Library.DecompressStream(context, &output, &input);
            }

            if (Library.IsError(hint))
            {
                throw Malformed();
            }

            target.Advance((int)output.Position);
            if (target.Length > limit)
            {
                throw new DecompressionLimitException(maxBytes);
            }

            // 0 means that a frame has ended. Another may follow.
            if (hint == 0 && input.Position == input.Size)
            {
                return;
            }

            if (output.Position == 0 && input.Position == before)
            {
                throw Malformed();
            }
        }
    }

    private static InvalidRecordsException Malformed() => new("The zstd frame is malformed or truncated.");
}
