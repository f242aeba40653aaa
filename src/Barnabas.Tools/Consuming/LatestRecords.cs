using Barnabas.Client.Consuming;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>
/// Keeps the last record of each key in each partition, as compaction would. Memory follows the number of keys, and not the
/// topic's length. Owned by one run.
/// </summary>
/// <param name="matches">A key whose last record does not match is left out, whatever its earlier records were.</param>
/// <param name="maxBytes">For the records that are kept.</param>
internal sealed class LatestRecords(Predicate<ConsumerRecord<byte[]?, byte[]?>> matches, long maxBytes)
{
    public const long DefaultMaxBytes = 512 << 20;

    /// <summary>The objects of a record or a header, and the entries that find them.</summary>
    private const int RecordOverhead = 250, HeaderOverhead = 80;

    private readonly Dictionary<int, Dictionary<byte[], ConsumerRecord<byte[]?, byte[]?>>> _partitions = [];
    private long _bytes;
    private long _keyless;

    /// <exception cref="ToolException">The records need too much memory.</exception>
    public void Add(ConsumerRecord<byte[]?, byte[]?> record)
    {
        if (record.Key is not { } key)
        {
            _keyless++;
            return;
        }

        if (!_partitions.TryGetValue(record.Partition, out var latest))
        {
            latest = new Dictionary<byte[], ConsumerRecord<byte[]?, byte[]?>>(KeyComparer.Instance);
            _partitions[record.Partition] = latest;
        }

        _bytes -= latest.Remove(key, out var earlier) ? SizeOf(earlier) : 0;
        if (!matches(record))
        {
            return;
        }

        // A tombstone is kept too, to show that it has missed the partition of its key.
        latest.Add(key, record);
        _bytes += SizeOf(record);
        if (_bytes > maxBytes)
        {
            throw new ToolException($"Nothing was printed, because the latest records need more than {new ByteCount(maxBytes)} of memory. "
                + "Raise --max-memory, read one partition at a time with --partition, or add --filter.");
        }
    }

    /// <summary>Without tombstones, by partition and offset.</summary>
    public IEnumerable<ConsumerRecord<byte[]?, byte[]?>> Values() => _partitions.OrderBy(static partition => partition.Key)
        .SelectMany(static partition => partition.Value.Values.Where(static record => record.Value is not null).OrderBy(static record => record.Offset));

    /// <summary>What the values alone would hide.</summary>
    public IEnumerable<string> Notes()
    {
        if (_keyless > 0)
        {
            yield return $"Left out {Wording.Count(_keyless, "record")} without a key.";
        }

        var split = _partitions.Values.SelectMany(static latest => latest.Values).CountBy(static record => record.Key!, KeyComparer.Instance)
            .Where(static key => key.Value > 1).Select(static key => key.Key).ToHashSet(KeyComparer.Instance);
        var affected = split.Count == 0 ? [] : Values().Where(record => split.Contains(record.Key!)).ToList();
        if (affected is [var first, ..])
        {
            yield return $"For {Wording.Count(affected.Count, "value")}, such as offset {first.Offset} of {first.TopicPartition}, another partition "
                + "has the same key. A record replaces or deletes a value only within its own partition.";
        }
    }

    private static long SizeOf(ConsumerRecord<byte[]?, byte[]?> record) => RecordOverhead + record.Key!.Length + (record.Value?.Length ?? 0)
        + record.Headers.Sum(static header => (long)HeaderOverhead + (sizeof(char) * header.Key.Length) + (header.Value?.Length ?? 0));

    private sealed class KeyComparer : IEqualityComparer<byte[]>
    {
        public static KeyComparer Instance { get; } = new();

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode(byte[] obj)
        {
            var hash = new HashCode();
            hash.AddBytes(obj);
            return hash.ToHashCode();
        }
    }
}
