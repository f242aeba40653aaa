namespace Barnabas.Protocol.Records;

/// <summary>CRC-32 as in zlib, the checksum of message formats 0 and 1. Stateless and thread-safe.</summary>
internal static class Crc32
{
    public static uint Compute(ReadOnlySpan<byte> bytes) => System.IO.Hashing.Crc32.HashToUInt32(bytes);
}
