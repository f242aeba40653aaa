using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Checkpoints;

/// <summary>
/// Kafka's checkpoint format: a line with version 0, a line with the number of entries, then one line per entry. Written atomically. Stateless.
/// </summary>
internal static class CheckpointFile
{
    private const int Version = 0;

    /// <summary>An int and a long with their signs, two spaces and a line break.</summary>
    private const int MaxNumbers = 11 + 20 + 3;

    /// <summary>Reads <c>topic partition offset</c> entries. Returns none if there is no file, or it is empty, as Apache Kafka creates it at startup.</summary>
    /// <exception cref="InvalidDataException">The file does not have this format.</exception>
    public static Dictionary<TopicPartition, long> ReadOffsets(IDisk disk, string path)
    {
        var offsets = new Dictionary<TopicPartition, long>();
        if (disk.FileExists(path))
        {
            foreach (string[] fields in Parse(disk.ReadText(path), path, 3))
            {
                offsets[new TopicPartition(fields[0], Number<int>(fields[1], path))] = Number<long>(fields[2], path);
            }
        }

        return offsets;
    }

    public static void WriteOffsets(IDisk disk, string path, IReadOnlyCollection<KeyValuePair<TopicPartition, long>> offsets) =>
        WriteOffsets(LogSyncer.Beside(disk, path), path, offsets);

    internal static void WriteOffsets(LogSyncer syncer, string path, IReadOnlyCollection<KeyValuePair<TopicPartition, long>> offsets)
    {
        // Pooled, because only a full collection frees a buffer for thousands of partitions.
        byte[] text = ArrayPool<byte>.Shared.Rent(MaxNumbers + offsets.Sum(static pair => Encoding.UTF8.GetByteCount(pair.Key.Topic) + MaxNumbers));
        try
        {
            int length = Encoding.UTF8.GetBytes(Header(offsets.Count).ToString(), text);
            foreach ((TopicPartition partition, long offset) in offsets)
            {
                length += Utf8.TryWrite(text.AsSpan(length), CultureInfo.InvariantCulture, $"{partition.Topic} {partition.Partition} {offset}\n", out int written)
                    ? written
                    : throw new UnreachableException($"The entry of {partition} is longer than expected.");
            }

            syncer.Replace(path, text.AsSpan(0, length));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(text);
        }
    }

    /// <summary>Returns no entries for an empty file, which Apache Kafka leaves for a follower of an empty partition.</summary>
    internal static List<EpochEntry> ReadEpochs(IDisk disk, string path) => ParseEpochs(disk.ReadFile(path), path);

    /// <exception cref="InvalidDataException">The bytes do not have this format.</exception>
    internal static List<EpochEntry> ParseEpochs(ReadOnlySpan<byte> bytes, string path) =>
        [.. Parse(Encoding.UTF8.GetString(bytes), path, 2).Select(fields => new EpochEntry(Number<int>(fields[0], path), Number<long>(fields[1], path)))];

    internal static byte[] FormatEpochs(EpochEntry[] entries)
    {
        StringBuilder text = Header(entries.Length);
        foreach (EpochEntry entry in entries)
        {
            text.Append(CultureInfo.InvariantCulture, $"{entry.Epoch} {entry.StartOffset}\n");
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private static StringBuilder Header(int count) => new StringBuilder().Append(CultureInfo.InvariantCulture, $"{Version}\n{count}\n");

    private static IEnumerable<string[]> Parse(string text, string path, int width)
    {
        string[] lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (lines.Length == 0)
        {
            yield break;
        }

        if (lines.Length < 2 || Number<int>(lines[0], path) != Version || Number<int>(lines[1], path) != lines.Length - 2)
        {
            throw new InvalidDataException($"{path} is not a complete checkpoint of version {Version}.");
        }

        foreach (string line in lines.AsSpan(2).ToArray())
        {
            string[] fields = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            yield return fields.Length == width ? fields : throw new InvalidDataException($"{path} has a line of {fields.Length} fields: '{line}'.");
        }
    }

    private static T Number<T>(string text, string path)
        where T : IParsable<T> => T.TryParse(text.Trim(), CultureInfo.InvariantCulture, out T? number)
            ? number
            : throw new InvalidDataException($"{path} has '{text}' where a number is expected.");
}
