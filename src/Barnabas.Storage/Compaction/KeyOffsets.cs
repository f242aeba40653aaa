using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// The last offset of each key in a range of a log. Stores only a 128-bit hash of each key, so that memory use does not depend on the length of
/// the keys, and seeds the hash at random, so that nobody can craft keys that collide. The table is native memory, which returns to the system as
/// soon as it is freed. For one run by one thread.
/// </summary>
/// <remarks>
/// A search passes only slots with a larger hash (ordered hashing, by Amble and Knuth). So a key that is absent, as most keys of a
/// long log are, costs no more than one that is present.
/// </remarks>
internal sealed unsafe class KeyOffsets : IDisposable
{
    private const int SlotSize = 24;
    private const int FewestSlots = 1024;
    private const int CacheLineBytes = 64;

    /// <summary>A smaller table stays in the processor's caches.</summary>
    private const int MaxCachedSlots = 100_000;

    private readonly long _seed;
    private readonly double _loadFactor;
    private Slot* _slots;
    private long _length;

    /// <param name="maxBytes">Size limit of the table in bytes (<c>log.cleaner.dedupe.buffer.size</c>).</param>
    /// <param name="loadFactor">How full the table may get, from 0 to 1 (<c>log.cleaner.io.buffer.load.factor</c>).</param>
    /// <param name="mostKeys">Upper bound for the number of keys; the table is made no larger than they need.</param>
    /// <param name="seed">Random seed of the hash.</param>
    public KeyOffsets(long maxBytes, double loadFactor, long mostKeys, long seed)
    {
        _loadFactor = loadFactor;
        _seed = seed;
        Allocate((long)Math.Max(Math.Min(maxBytes / SlotSize, (mostKeys / loadFactor) + 1), FewestSlots));
    }

    /// <summary>The number of keys in the table.</summary>
    public long Count { get; private set; }

    /// <summary>Whether to stop adding batches. The rest of a batch that has been started may still be added.</summary>
    public bool IsFull => Count >= _length * _loadFactor;

    public bool GainsByPrefetch => Sse.IsSupported && _length > MaxCachedSlots;

    /// <summary>The keys of all records below this offset are in the table.</summary>
    public long End { get; set; }

    /// <summary>Sets the last offset of a key. The offsets of a key must come in ascending order.</summary>
    public void Set(ReadOnlySpan<byte> key, long offset)
    {
        UInt128 hash = Hash(key);
        Slot* slot = Find(hash);
        if (!slot->IsEmpty && slot->Hash == hash)
        {
            slot->Next = offset + 1;
            return;
        }

        // Keep one slot empty, because a search ends at an empty slot.
        if (Count == _length - 1)
        {
            Grow();
            slot = Find(hash);
        }

        Insert(new Slot { Hash = hash, Next = offset + 1 }, slot);
        Count++;
    }

    /// <summary>Returns the last offset of a key, or -1 if the key is not in the table.</summary>
    public long Get(ReadOnlySpan<byte> key)
    {
        UInt128 hash = Hash(key);
        Slot* slot = Find(hash);
        return slot->Hash == hash ? slot->Next - 1 : -1;
    }

    /// <summary>Starts to load the slot of a key that will be needed soon. Only for a table that <see cref="GainsByPrefetch"/>.</summary>
    public void Prefetch(ReadOnlySpan<byte> key)
    {
        Slot* home = HomeOf(Hash(key));
        Sse.Prefetch0(home);
        Sse.Prefetch0((byte*)home + CacheLineBytes);
    }

    public void Dispose()
    {
        NativeMemory.Free(_slots);
        _slots = null;
        _length = 0;
    }

    private UInt128 Hash(ReadOnlySpan<byte> key) => XxHash128.HashToUInt128(key, _seed);

    /// <summary>Finds the slot that holds the hash, or else the slot where it belongs. An empty slot has the least hash.</summary>
    private Slot* Find(UInt128 hash)
    {
        ObjectDisposedException.ThrowIf(_length == 0, this);
        Slot* slot = HomeOf(hash);
        while (slot->Hash > hash)
        {
            slot = After(slot);
        }

        return slot;
    }

    /// <summary>Puts a new entry where it belongs. Each entry that has to give way moves on in the same manner.</summary>
    private void Insert(Slot entry, Slot* slot)
    {
        for (; !slot->IsEmpty; slot = After(slot))
        {
            if (slot->Hash < entry.Hash)
            {
                (*slot, entry) = (entry, *slot);
            }
        }

        *slot = entry;
    }

    private Slot* HomeOf(UInt128 hash) => _slots + Math.BigMul((ulong)hash, (ulong)_length, out _);

    private Slot* After(Slot* slot) => slot + 1 == _slots + _length ? _slots : slot + 1;

    private void Grow()
    {
        Slot* old = _slots;
        long length = _length;
        Allocate(length * 2);
        for (Slot* slot = old; slot < old + length; slot++)
        {
            if (!slot->IsEmpty)
            {
                Insert(*slot, Find(slot->Hash));
            }
        }

        NativeMemory.Free(old);
    }

    private void Allocate(long length)
    {
        _slots = (Slot*)NativeMemory.AllocZeroed((nuint)length, (nuint)sizeof(Slot));
        _length = length;
    }

    /// <summary>Holds the hash in two halves, because a UInt128 field would align the slot to 16 bytes and make it larger.</summary>
    private struct Slot
    {
        private ulong _upper;
        private ulong _lower;

        /// <summary>The offset after the key's last one; 0 in an empty slot.</summary>
        public long Next;

        public readonly bool IsEmpty => Next == 0;

        public UInt128 Hash
        {
            readonly get => new(_upper, _lower);
            set => (_upper, _lower) = ((ulong)(value >> 64), (ulong)value);
        }
    }
}
