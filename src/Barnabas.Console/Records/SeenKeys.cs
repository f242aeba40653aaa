using System.Buffers.Binary;
using System.Security.Cryptography;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// The keys whose latest record a search has passed, as hashes. The browser holds them between pages, so the node keeps nothing.
/// As in compaction, a key belongs to its partition. Owned by one call.
/// </summary>
internal sealed class SeenKeys
{
    public const int MaxKeys = 100_000;

    /// <summary>The memory for one key: its entries in both sets while they grow, and its bytes in the response.</summary>
    public const int BytesPerKey = 160;

    private const int IdBytes = 16;

    /// <summary>The ids come from the browser. The default hash code folds their words, so chosen ids could all collide.</summary>
    private static readonly EqualityComparer<UInt128> Seeded = EqualityComparer<UInt128>.Create(
        static (one, other) => one == other,
        static id => HashCode.Combine((uint)id, (uint)(id >> 32), (uint)(id >> 64), (uint)(id >> 96)));

    private readonly HashSet<UInt128> _ids = new(Seeded);

    /// <summary>The ids without their partitions.</summary>
    private readonly HashSet<UInt128> _hashes = new(Seeded);

    /// <param name="saved">What <see cref="Save"/> has returned for the previous page.</param>
    public SeenKeys(ReadOnlySpan<byte> saved)
    {
        for (int left = CountIn(saved); left > 0; left--)
        {
            Add(BinaryPrimitives.ReadUInt128BigEndian(saved[((left - 1) * IdBytes)..]));
        }
    }

    /// <summary>How many more keys fit.</summary>
    public int Room => MaxKeys - _ids.Count;

    /// <summary>Whether several partitions have the same key.</summary>
    public bool HasSplitKeys => _hashes.Count < _ids.Count;

    public static int CountIn(ReadOnlySpan<byte> saved) => saved.Length % IdBytes == 0 && saved.Length <= MaxKeys * IdBytes
        ? saved.Length / IdBytes
        : throw new Refusal("The member seen must be that of the previous page. Start a new search.");

    /// <summary>96 bits of the key's hash, and the partition. Producers choose the keys, so a checksum would let one key hide another.</summary>
    public static UInt128 IdOf(int partition, ReadOnlySpan<byte> key)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(key, hash);
        return (BinaryPrimitives.ReadUInt128BigEndian(hash) << 32) | (uint)partition;
    }

    public bool Contains(UInt128 id) => _ids.Contains(id);

    public void Add(UInt128 id)
    {
        _ids.Add(id);
        _hashes.Add(id >> 32);
    }

    public byte[] Save()
    {
        byte[] saved = new byte[_ids.Count * IdBytes];
        foreach (var (index, id) in _ids.Index())
        {
            BinaryPrimitives.WriteUInt128BigEndian(saved.AsSpan(index * IdBytes), id);
        }

        return saved;
    }
}
