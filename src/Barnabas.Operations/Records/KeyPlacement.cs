using Barnabas.Client.Producing.Partitioning;
using Barnabas.Protocol.Records;

namespace Barnabas.Operations.Records;

/// <summary>
/// Hashes keys as the topic's producers do, so that a correction or a tombstone reaches the partition that has its key.
/// One thread calls <see cref="Decide"/> before it sends a key; the producer's threads may then call the partitioner.
/// </summary>
internal sealed class KeyPlacement(ImportOptions options, int partitionCount, Action<string> warn) : IPartitioner
{
    /// <summary>Some keys may have been sent to a chosen partition, so one in this many may fit no hash.</summary>
    private const int StrayShare = 4;

    private static readonly DefaultPartitioner ByMurmur2 = new();
    private static readonly Crc32Partitioner ByCrc32 = new();

    private KeyHashing? _hashing = options.Hashing;

    public static int PartitionOf(ReadOnlySpan<byte> key, KeyHashing hashing, int partitionCount) => hashing == KeyHashing.Crc32
        ? (int)(Crc32.Compute(key) % (uint)partitionCount)
        : Murmur2.Partition(key, partitionCount);

    public int Partition(in PartitionerInput input) =>
        _hashing == KeyHashing.Crc32 ? ByCrc32.Partition(input) : ByMurmur2.Partition(input);

    /// <summary>Null if any partition will do.</summary>
    /// <exception cref="FormatException">The topic's producers use both hashes.</exception>
    public int? PartitionOf(byte[]? key) => key is null ? null : PartitionOf(key, Decide(key), partitionCount);

    /// <exception cref="FormatException">The topic's producers use both hashes.</exception>
    public KeyHashing Decide(byte[] key) => _hashing ??= partitionCount == 1 ? KeyHashing.Murmur2 : Follow(key);

    private KeyHashing Follow(byte[] key)
    {
        SampledPart[] keys = [.. options.Sample.Keys];
        int onlyMurmur2 = keys.Count(static one => one is { FitsMurmur2: true, FitsCrc32: false });
        int onlyCrc32 = keys.Count(static one => one is { FitsMurmur2: false, FitsCrc32: true });
        int strays = keys.Count(static one => one is { FitsMurmur2: false, FitsCrc32: false });
        string topic = options.Topic;
        string otherwise = $"To choose otherwise, use {options.HashChoice}.";
        if (options.Sample.Gap is { } gap)
        {
            warn($"Keys are hashed with murmur2, because it is unknown how the producers of {topic} hash them. {gap}");
        }
        else if (strays * StrayShare > keys.Length)
        {
            warn($"The newest keys of {topic} are not where murmur2 or CRC-32 would put them, so a new record may miss the "
                + $"partition that has its key. Keys are hashed with murmur2. {otherwise}");
        }
        else if (onlyCrc32 > 0 && onlyMurmur2 > 0)
        {
            throw new FormatException(
                $"the newest keys of {topic} are hashed in two ways: {onlyMurmur2} with murmur2, as by Kafka's Java client, and "
                + $"{onlyCrc32} with CRC-32, as by librdkafka. That puts this key into partition "
                + $"{PartitionOf(key, KeyHashing.Murmur2, partitionCount)} or {PartitionOf(key, KeyHashing.Crc32, partitionCount)}. "
                + $"Choose with {options.HashChoice}.");
        }
        else if (onlyCrc32 > 0)
        {
            warn($"Keys are hashed with CRC-32, like the newest keys of {topic}. librdkafka and Confluent.Kafka use that hash. {otherwise}");
            return KeyHashing.Crc32;
        }

        return KeyHashing.Murmur2;
    }
}
