using System.Buffers.Binary;
using System.Text;
using Barnabas.Operations.Records;

namespace Barnabas.Tools.Tests.Producing;

/// <summary>The rates of error that the reference states for the partition of a key, on generated topics.</summary>
public sealed class KeyPlacementTests
{
    private const int Topics = 10_000;

    private static readonly int[] PartitionCounts = [2, 2, 3, 3, 4, 6, 6, 8, 12, 24];

    /// <summary>The partitions are those of <c>kcat -X partitioner=fnv1a_random</c>.</summary>
    [Theory]
    [InlineData("", 2, 3)]
    [InlineData("a", 6, 0)]
    [InlineData("ann", 5, 8)]
    [InlineData("bob", 1, 8)]
    [InlineData("Köln", 2, 3)]
    [InlineData("eur-usd", 0, 6)]
    [InlineData("user-2", 0, 3)]
    [InlineData("a much longer key, with 34 bytes..", 1, 5)]
    public void Fnv1a_chooses_the_partition_of_librdkafka(string key, int of7, int of12)
    {
        var hashes = KeyHashes.Of(Encoding.UTF8.GetBytes(key));

        Assert.Equal((of7, of12), (hashes.PartitionOf(KeyHashing.Fnv1a, 7), hashes.PartitionOf(KeyHashing.Fnv1a, 12)));
    }

    [Fact]
    public void A_topic_of_murmur2_alone_gets_murmur2_without_a_warning_or_a_search()
    {
        Assert.Equal(0, Count("of murmur2 are treated otherwise", static topic =>
        {
            topic.Write(topic.Random.Next(1, 60), KeyHashing.Murmur2);
            return !topic.IsHashed(topic.AnyKey(), KeyHashing.Murmur2) || !topic.IsHashed(topic.NewKey(), KeyHashing.Murmur2)
                || topic.Warnings is not [] || topic.WasSearched;
        }));
    }

    [Fact]
    public void After_partitions_were_added_another_hash_counts_in_at_most_one_topic_in_a_thousand()
    {
        int misjudged = Count("that grew are misjudged", static topic =>
        {
            topic.Grow(KeyHashing.Murmur2, oldKeys: topic.Random.Next(1, 100), newKeys: topic.Random.Next(40));
            return topic.Evidence.Counting is not ([] or [KeyHashing.Murmur2]);
        });

        Assert.InRange(misjudged, 0, Topics * HashEvidence.MaxChance);
    }

    [Fact]
    public void With_chosen_partitions_a_hash_counts_in_at_most_one_topic_in_a_thousand()
    {
        int misjudged = Count("with chosen partitions are misjudged", static topic =>
        {
            int used = topic.Random.Next(1, topic.PartitionCount + 1);
            topic.Write(topic.Random.Next(1, 100), _ => topic.Random.Next(used));
            return topic.Evidence.Counting is not [];
        });

        Assert.InRange(misjudged, 0, Topics * HashEvidence.MaxChance);
    }

    [Theory]
    [InlineData(1, 13, 0.05)]
    [InlineData(13, 100, 0.002)]
    public void After_partitions_were_added_an_old_key_seldom_stays_by_chance(int minKeys, int maxKeys, double rate)
    {
        int stayed = Count($"that grew with {minKeys} to {maxKeys} keys keep an old key's partition", topic =>
        {
            topic.Grow(KeyHashing.Murmur2, topic.Random.Next(minKeys, maxKeys), newKeys: topic.Random.Next(10));
            return !topic.IsHashed(topic.Keys[0].Key, KeyHashing.Murmur2);
        });

        Assert.InRange(stayed, 0, Topics * rate);
    }

    [Fact]
    public void A_tombstone_reaches_its_key_whatever_has_placed_the_key()
    {
        Assert.Equal(0, Count("lose a tombstone", static topic =>
        {
            topic.Grow((KeyHashing)topic.Random.Next(3), oldKeys: topic.Random.Next(1, 40), newKeys: topic.Random.Next(20));
            topic.Write(topic.Random.Next(3), _ => topic.Random.Next(topic.PartitionCount));
            var (key, partition) = topic.Keys[topic.Random.Next(topic.Keys.Count)];
            var places = topic.Placement.Place(key, isTombstone: true);
            return places.Partition != partition && !places.Further.Contains(partition);
        }));
    }

    [Fact]
    public void Thirteen_keys_show_another_clients_hash()
    {
        int missed = Count("of another client are not followed", static topic =>
        {
            var hashing = (KeyHashing)topic.Random.Next(1, 3);
            topic.Write(topic.Random.Next(13, 40), hashing);
            return !topic.IsHashed(topic.NewKey(), hashing);
        });

        Assert.InRange(missed, 0, Topics * HashEvidence.MaxChance);
    }

    [Theory]
    [InlineData(2, 13)]
    [InlineData(3, 9)]
    [InlineData(6, 6)]
    public void More_partitions_need_fewer_keys(int partitionCount, int needed)
    {
        var keys = Enumerable.Range(0, needed).Select(static number => KeyHashes.Of(Encoding.UTF8.GetBytes($"user-{number}")))
            .Select(key => new HashEvidence.PlacedKey(key, key.PartitionOf(KeyHashing.Crc32, partitionCount)));

        Assert.Equal([KeyHashing.Crc32], new HashEvidence(keys, partitionCount).Counting);
        Assert.Empty(new HashEvidence(keys.Skip(1), partitionCount).Counting);
    }

    [Fact]
    public void In_a_small_topic_of_another_client_a_key_stays_and_a_new_key_is_not_misplaced()
    {
        Assert.Equal(0, Count("that are small misplace a key", static topic =>
        {
            var hashing = (KeyHashing)topic.Random.Next(1, 3);
            topic.Write(topic.Random.Next(1, 13), hashing);
            bool showsHash = !topic.Evidence.FittingAll.Contains(KeyHashing.Murmur2);
            byte[] key = topic.NewKey();
            bool isMisplaced = !topic.IsHashed(key, hashing) && topic.IsHashed(key, KeyHashing.Murmur2);
            return !topic.IsHashed(topic.AnyKey(), hashing) || (isMisplaced && showsHash);
        }));
    }

    [Fact]
    public void A_key_of_our_own_stays_among_those_of_another_client()
    {
        Assert.Equal(0, Count("move our own key", static topic =>
        {
            var hashing = (KeyHashing)topic.Random.Next(1, 3);
            int before = topic.Random.Next(30);
            topic.Write(before, hashing);
            topic.Write(1, KeyHashing.Murmur2);
            topic.Write(topic.Random.Next(30), hashing);
            return !topic.IsHashed(topic.Keys[before].Key, KeyHashing.Murmur2);
        }));
    }

    /// <summary>The number of generated topics that go wrong. Each has a seed of its own.</summary>
    private static int Count(string what, Func<GeneratedTopic, bool> goesWrong)
    {
        int count = Enumerable.Range(0, Topics).Count(seed => goesWrong(new GeneratedTopic(new Random(seed))));
        TestContext.Current.TestOutputHelper?.WriteLine($"{count} of {Topics} topics {what}");
        return count;
    }

    /// <summary>Keys that count up are the hard case, because CRC-32 and FNV-1a mix their bits poorly.</summary>
    private sealed class GeneratedTopic(Random random)
    {
        private readonly int _style = random.Next(4);
        private long _number = random.Next(3) == 0 ? 0 : random.Next(1_000_000);

        public Random Random => random;

        public int PartitionCount { get; } = PartitionCounts[random.Next(PartitionCounts.Length)];

        public List<(byte[] Key, int Partition)> Keys { get; } = [];

        public List<string> Warnings { get; } = [];

        public bool WasSearched { get; private set; }

        public HashEvidence Evidence => field ??= new HashEvidence(
            Enumerable.Reverse(Keys).Select(static one => new HashEvidence.PlacedKey(KeyHashes.Of(one.Key), one.Partition)), PartitionCount);

        public KeyPlacement Placement => field ??= new KeyPlacement(new ImportOptions("t"), Evidence, Search, PartitionCount, Warnings.Add);

        public byte[] AnyKey() => Keys[random.Next(Keys.Count)].Key;

        public byte[] NewKey()
        {
            byte[] binary = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(binary, ++_number);
            return _style switch
            {
                0 => Encoding.UTF8.GetBytes($"user-{_number}"),
                1 => Encoding.UTF8.GetBytes($"{_number}"),
                2 => Encoding.UTF8.GetBytes($"{random.NextInt64():x16}"),
                _ => binary,
            };
        }

        public void Write(int count, KeyHashing hashing) => Write(count, key => key.PartitionOf(hashing, PartitionCount));

        public void Write(int count, Func<KeyHashes, int> partitionOf)
        {
            for (int index = 0; index < count; index++)
            {
                byte[] key = NewKey();
                Keys.Add((key, partitionOf(KeyHashes.Of(key))));
            }
        }

        public void Grow(KeyHashing hashing, int oldKeys, int newKeys)
        {
            int earlierCount = random.Next(1, PartitionCount);
            Write(oldKeys, key => key.PartitionOf(hashing, earlierCount));
            Write(newKeys, hashing);
        }

        /// <summary>Whether a value with this key goes where the hash puts it. False if the key is refused.</summary>
        public bool IsHashed(byte[] key, KeyHashing hashing)
        {
            try
            {
                return Placement.Place(key, isTombstone: false).Partition == KeyHashes.Of(key).PartitionOf(hashing, PartitionCount);
            }
            catch (FormatException)
            {
                return false;
            }
        }

        private KeyPlaces Search(KeyHashes wanted)
        {
            WasSearched = true;
            var found = new KeyPlaces { IsComplete = true };
            Keys.ForEach(one => found.Add(KeyHashes.Of(one.Key), new KeyPlaces.Newest(one.Partition, 0, HasValue: true)));
            return found;
        }
    }
}
