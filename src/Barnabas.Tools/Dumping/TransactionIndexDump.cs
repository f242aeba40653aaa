using System.Buffers.Binary;

namespace Barnabas.Tools.Dumping;

/// <summary>Shows the aborted transactions of a segment. Stateless.</summary>
internal static class TransactionIndexDump
{
    private const int EntrySize = 34;

    public static void Run(Dump dump, string path)
    {
        byte[] bytes = LiveFile.ReadAllBytes(path);
        for (int at = 0; at + EntrySize <= bytes.Length; at += EntrySize)
        {
            ReadOnlySpan<byte> entry = bytes.AsSpan(at, EntrySize);
            dump.Add("aborted transaction",
            [
                new("version", (int)BinaryPrimitives.ReadInt16BigEndian(entry)), new("producerId", BinaryPrimitives.ReadInt64BigEndian(entry[2..])), new("firstOffset", BinaryPrimitives.ReadInt64BigEndian(entry[10..])),
                new("lastOffset", BinaryPrimitives.ReadInt64BigEndian(entry[18..])), new("lastStableOffset", BinaryPrimitives.ReadInt64BigEndian(entry[26..])),
            ]);
        }

        if (bytes.Length % EntrySize != 0)
        {
            dump.ReportProblem($"Invalid bytes in {Path.GetFullPath(path)}", $"{bytes.Length % EntrySize} bytes at the end are not a complete entry");
        }
    }
}
