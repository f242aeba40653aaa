namespace Barnabas.Protocol.Records;

/// <summary>Compresses and decompresses single lz4 blocks. Implementations are thread-safe.</summary>
internal unsafe interface ILz4Library
{
    /// <summary>Level 0 is the fast mode, and 3 to 12 are the high-compression mode.</summary>
    /// <returns>The size of the block, or at most 0 if it does not fit.</returns>
    int Compress(byte* source, int size, byte* target, int capacity, int level);

    /// <summary>The block may refer to the <paramref name="history"/> bytes before <paramref name="target"/>.</summary>
    /// <returns>The number of bytes written, or a negative number if the block is malformed or does not fit.</returns>
    int Decompress(byte* source, int size, byte* target, int capacity, int history);
}
