using Barnabas.Client.Producing.Partitioning;

namespace Barnabas.Operations.Records;

/// <summary>
/// Places keys as the topic's producers do, so that a correction or a tombstone reaches the partition that has its key.
/// One thread calls <see cref="Place"/> before it sends a key; the producer's threads may call the partitioner.
/// </summary>
/// <param name="options">The user's choices.</param>
/// <param name="evidence">From the topic's newest keys.</param>
/// <param name="search">Returns places that include those of the given key. Blocks, so it is called only if they matter.</param>
/// <param name="partitionCount">The topic's.</param>
/// <param name="warn">Ignores repetitions.</param>
internal sealed class KeyPlacement(
    ImportOptions options, HashEvidence evidence, Func<KeyHashes, KeyPlaces> search, int partitionCount, Action<string> warn)
    : IPartitioner
{
    private static readonly DefaultPartitioner ByMurmur2 = new();
    private static readonly Crc32Partitioner ByCrc32 = new();

    private readonly KeyHashing[] _used = evidence.Counting is [] ? [KeyHashing.Murmur2] : evidence.Counting;

    /// <summary>A key that one of these hashes has placed stays there. Every topic may have keys from our own default.</summary>
    private readonly KeyHashing[] _tolerated = [KeyHashing.Murmur2, .. evidence.Possible];

    private bool _hasExplained;

    /// <summary>Whether <see cref="Place"/> may search the topic.</summary>
    public bool MayBlock => options is { Hashing: null, Partition: null } && partitionCount > 1;

    private KeyHashing Hashing => options.Hashing ?? _used[0];

    private string Topic => options.Topic;

    private string Otherwise => $"To choose otherwise, use {options.HashChoice}.";

    private string Stays => field ??=
        $"A key stays in its partition of {Topic}, although {NameOf(Hashing)} would choose another. {Otherwise}";

    private string Moves => field ??= $"A key also has a value in another partition of {Topic}, which the new record does not replace. "
        + "A tombstone deletes both.";

    private string Spreads => field ??= $"A key has a value in another partition of {Topic} than its hash chooses, as after adding "
        + $"partitions. Its tombstone is also sent there. {Otherwise}";

    private string MayMiss => field ??= $"A tombstone's key was not found in the part of {Topic} that was searched. If the key was "
        + "written before partitions were added, the tombstone may miss it. 'barnabas consume --latest --key' shows its partition.";

    public int Partition(in PartitionerInput input) => Hashing switch
    {
        KeyHashing.Crc32 => ByCrc32.Partition(input),
        KeyHashing.Fnv1a when input.HasKey => KeyHashes.Of(input.Key).PartitionOf(KeyHashing.Fnv1a, input.PartitionCount),
        _ => ByMurmur2.Partition(input),
    };

    /// <exception cref="FormatException">Several hashes may be the topic's, and the key's records do not decide between them.</exception>
    public Places Place(byte[] key, bool isTombstone)
    {
        var hashes = KeyHashes.Of(key);
        int usual = hashes.PartitionOf(Hashing, partitionCount);
        bool isOpen = MayBlock && options.Sample.Gap is null && key is not []
            && (isTombstone || ElsewhereBy(_used) || ElsewhereBy(_tolerated));
        if (isOpen)
        {
            return PlaceByRecords(hashes, usual, isTombstone);
        }

        ExplainHash();
        return new Places(usual, IsByHash: true, Further: []);

        bool ElsewhereBy(KeyHashing[] others)
        {
            foreach (KeyHashing other in others)
            {
                if (hashes.PartitionOf(other, partitionCount) != usual)
                {
                    return true;
                }
            }

            return false;
        }
    }

    private static string NameOf(KeyHashing hashing) => hashing switch
    {
        KeyHashing.Crc32 => "CRC-32",
        KeyHashing.Fnv1a => "FNV-1a",
        _ => "murmur2",
    };

    private static string WithClients(KeyHashing hashing) => NameOf(hashing) + hashing switch
    {
        KeyHashing.Crc32 => " (as by librdkafka and Confluent.Kafka)",
        KeyHashing.Fnv1a => " (as by Sarama)",
        _ => " (as by Kafka's Java client)",
    };

    private Places PlaceByRecords(KeyHashes key, int usual, bool isTombstone)
    {
        KeyPlaces found = search(key);

        // A tombstone that once missed its key must not attract the next one.
        int[] holding = [.. found.Of(key).Where(one => one.HasValue || !isTombstone).Select(static one => one.Partition)];
        int[] hashed = PartitionsOf(key, _used);
        int[] held = [.. hashed.Intersect(holding)];
        held = held is [] ? [.. PartitionsOf(key, _tolerated).Intersect(holding).Take(1)] : held;
        int[] choices = held is [] ? hashed : held;
        if (choices.Length > 1 && !(isTombstone && held is not []))
        {
            throw new FormatException(
                $"the newest keys of {Topic} are hashed in several ways: with {string.Join(" and ", _used.Select(WithClients))}. "
                + $"That puts this key into partition {string.Join(" or ", choices)}. Choose with {options.HashChoice}.");
        }

        if (held is [] && !isTombstone && PartitionsOf(key, evidence.Possible).Any(other => other != usual))
        {
            throw new FormatException(
                $"the newest keys of {Topic} fit {string.Join(" or ", evidence.Possible.Select(WithClients))}, but are too few to rule "
                + $"out chance, and murmur2 puts this key into another partition. Choose with {options.HashChoice}.");
        }

        int partition = choices[0];
        int[] others = [.. found.Of(key).Where(one => one.HasValue && one.Partition != partition).Select(static one => one.Partition)];
        if (partition == usual)
        {
            ExplainHash();
        }
        else
        {
            warn(Stays);
        }

        if (others is not [])
        {
            warn(isTombstone ? Spreads : Moves);
        }
        else if (isTombstone && found.Of(key) is [] && !found.IsComplete)
        {
            warn(MayMiss);
        }

        // A later tombstone in the same input has to follow this value.
        if (!isTombstone && held is not [])
        {
            found.Add(key, new KeyPlaces.Newest(partition, long.MaxValue, HasValue: true));
        }

        return new Places(partition, partition == usual, isTombstone ? others : []);
    }

    private int[] PartitionsOf(KeyHashes key, KeyHashing[] hashings) =>
        [.. hashings.Select(hashing => key.PartitionOf(hashing, partitionCount)).Distinct()];

    private void ExplainHash()
    {
        if (_hasExplained || !MayBlock)
        {
            return;
        }

        _hasExplained = true;
        if (options.Sample.Gap is { } gap)
        {
            warn($"Keys are hashed with murmur2, because it is unknown how the producers of {Topic} hash them. {gap}");
        }
        else if (evidence.Counting is [not KeyHashing.Murmur2 and var only])
        {
            warn($"Keys are hashed with {WithClients(only)}, like the newest keys of {Topic}. {Otherwise}");
        }
        else if (evidence is { Counting: [], Possible: [] } && !evidence.FittingAll.Contains(KeyHashing.Murmur2))
        {
            warn($"Keys are hashed with murmur2, which does not fit some of the newest keys of {Topic}. "
                + $"No known hash explains where they are. {Otherwise}");
        }
    }

    /// <summary>Where a record goes.</summary>
    /// <param name="Partition">With the number of partitions at the start.</param>
    /// <param name="IsByHash">Whether the producer's partitioner chooses, which also notices new partitions.</param>
    /// <param name="Further">The other partitions that need this tombstone.</param>
    internal readonly record struct Places(int Partition, bool IsByHash, int[] Further);
}
