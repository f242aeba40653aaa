using System.Buffers.Binary;
using System.Security.Cryptography;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// The keys whose latest record a search has passed, as hashes. The browser holds them between pages, so the node keeps nothing.
/// Within a partition, the last record of a key counts, and among partitions the newest of those. Owned by one call.
/// </summary>
internal sealed class SeenKeys
{
    public const int MaxKeys = 100_000;

    /// <summary>The memory for one key: its entries in both dictionaries while they grow, and its bytes in the response.</summary>
    public const int BytesPerKey = 256;

    /// <summary>An id and a timestamp.</summary>
    public const int SavedBytes = IdBytes + sizeof(long);

    private const int IdBytes = 16;

    /// <summary>The ids come from the browser. The default hash code folds their words, so chosen ids could all collide.</summary>
    private static readonly EqualityComparer<UInt128> Seeded = EqualityComparer<UInt128>.Create(
        static (one, other) => one == other,
        static id => HashCode.Combine((uint)id, (uint)(id >> 32), (uint)(id >> 64), (uint)(id >> 96)));

    /// <summary>The timestamp of each id's record.</summary>
    private readonly Dictionary<UInt128, long> _ids = new(Seeded);

    /// <summary>For each id without its partition, the id with the newest record.</summary>
    private readonly Dictionary<UInt128, UInt128> _newest = new(Seeded);

    /// <param name="saved">What <see cref="Save"/> has returned for the previous page.</param>
    public SeenKeys(ReadOnlySpan<byte> saved)
    {
        for (int left = CountIn(saved); left > 0; left--)
        {
            ReadOnlySpan<byte> entry = saved[((left - 1) * SavedBytes)..];
            Add(BinaryPrimitives.ReadUInt128BigEndian(entry), BinaryPrimitives.ReadInt64BigEndian(entry[IdBytes..]));
        }
    }

    /// <summary>How many more keys fit.</summary>
    public int Room => MaxKeys - _ids.Count;

    /// <summary>Whether several partitions have the same key.</summary>
    public bool HasSplitKeys => _newest.Count < _ids.Count;

    public static int CountIn(ReadOnlySpan<byte> saved) => saved.Length % SavedBytes == 0 && saved.Length <= MaxKeys * SavedBytes
        ? saved.Length / SavedBytes
        : throw new Refusal("The member seen must be that of the previous page. Start a new search.");

    /// <summary>96 bits of the key's hash, and the partition. Producers choose the keys, so a checksum would let one key hide another.</summary>
    public static UInt128 IdOf(int partition, ReadOnlySpan<byte> key)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        return (BinaryPrimitives.ReadUInt128BigEndian(hash) << 32) | (uint)partition;
    }

    public bool Contains(UInt128 id) => _ids.ContainsKey(id);

    /// <summary>If another partition has the key too, returns the id with the older record. At equal times, the higher partition is newer.</summary>
    public UInt128? Add(UInt128 id, long timestamp)
    {
        _ids[id] = timestamp;
        if (_newest.TryAdd(id >> 32, id))
        {
            return null;
        }

        UInt128 other = _newest[id >> 32];
        bool isNewer = (timestamp, id).CompareTo((_ids[other], other)) > 0;
        _newest[id >> 32] = isNewer ? id : other;
        return isNewer ? other : id;
    }

    public byte[] Save()
    {
        byte[] saved = new byte[_ids.Count * SavedBytes];
        foreach (var (index, (id, timestamp)) in _ids.Index())
        {
            BinaryPrimitives.WriteUInt128BigEndian(saved.AsSpan(index * SavedBytes), id);
            BinaryPrimitives.WriteInt64BigEndian(saved.AsSpan((index * SavedBytes) + IdBytes), timestamp);
        }

        return saved;
    }
}
