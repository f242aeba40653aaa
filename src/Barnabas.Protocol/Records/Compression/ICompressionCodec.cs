namespace Barnabas.Protocol.Records;

/// <summary>A compression format. Implementations are thread-safe.</summary>
internal interface ICompressionCodec
{
    CompressionCodec Codec { get; }

    /// <summary>The levels of <c>compression.TYPE.level</c>. All values are 0 if the codec has no levels.</summary>
    CompressionLevels Levels { get; }

    /// <summary>Compresses <paramref name="source"/>, which must not be empty, and appends it to <paramref name="target"/>.</summary>
    void Compress(ReadOnlySpan<byte> source, int level, PooledBuffer target);

    /// <summary>Decompresses <paramref name="source"/> and appends it to <paramref name="target"/>, up to <paramref name="maxBytes"/>.</summary>
    /// <exception cref="InvalidRecordsException">The bytes are not in this format.</exception>
    /// <exception cref="DecompressionLimitException">The limit is exceeded.</exception>
    void Decompress(ReadOnlySpan<byte> source, int maxBytes, PooledBuffer target);
}
