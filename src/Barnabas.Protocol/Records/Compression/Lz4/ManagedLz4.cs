using K4os.Compression.LZ4;
using Blocks = K4os.Compression.LZ4.LZ4Codec;

namespace Barnabas.Protocol.Records;

/// <summary>K4os.Compression.LZ4, which runs wherever .NET does.</summary>
internal sealed unsafe class ManagedLz4 : ILz4Library
{
    public static ManagedLz4 Instance { get; } = new();

    public int Compress(byte* source, int size, byte* target, int capacity, int level) => Blocks.Encode(source, size, target, capacity, (LZ4Level)level);

    public int Decompress(byte* source, int size, byte* target, int capacity, int history)
    {
        // The library reports a valid block without content as an error.
        if (size == 1 && *source == 0)
        {
            return 0;
        }

        // The library accepts a match at distance 0, which leaves the target's old content in place. In a pooled buffer, that would leak another caller's
        // records.
        new Span<byte>(target, capacity).Clear();
        return Blocks.Decode(source, size, target, capacity, target - history, history);
    }
}
