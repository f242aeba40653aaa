using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// The last offset of each key in a range of a log. Stores only a 128-bit hash of each key, so that memory use does not depend on the length of
/// the keys, and seeds the hash at random, so that nobody can craft keys that collide. The table is native memory, which returns to the system as
/// soon as it is freed. For one run by one thread.
/// </summary>
internal sealed unsafe class KeyOffsets : IDisposable
{
    private const int SlotSize = 24;
    private const int FewestSlots = 1024;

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

    /// <summary>The keys of all records below this offset are in the table.</summary>
    public long End { get; set; }

    /// <summary>Sets the last offset of a key. The offsets of a key must come in ascending order.</summary>
    public void Set(ReadOnlySpan<byte> key, long offset)
    {
        UInt128 hash = Hash(key);
        Slot* slot = Find(hash);
        if (slot->IsEmpty)
        {
            // Keep one slot empty, because a search ends at an empty slot.
            if (Count == _length - 1)
            {
                Grow();
                slot = Find(hash);
            }

            slot->Hash = hash;
            Count++;
        }

        slot->Next = offset + 1;
    }

    /// <summary>Returns the last offset of a key, or -1 if the key is not in the table.</summary>
    public long Get(ReadOnlySpan<byte> key) => Find(Hash(key))->Next - 1;

    public void Dispose()
    {
        NativeMemory.Free(_slots);
        _slots = null;
        _length = 0;
    }

    private UInt128 Hash(ReadOnlySpan<byte> key) => XxHash128.HashToUInt128(key, _seed);

    /// <summary>Finds the slot that holds the hash, or the empty slot where it belongs.</summary>
    private Slot* Find(UInt128 hash)
    {
        ObjectDisposedException.ThrowIf(_length == 0, this);
        long i = (long)Math.BigMul((ulong)hash, (ulong)_length, out _);
        while (!_slots[i].IsEmpty && _slots[i].Hash != hash)
        {
            i = i + 1 == _length ? 0 : i + 1;
        }

        return _slots + i;
    }

    private void Grow()
    {
        Slot* old = _slots;
        long length = _length;
        Allocate(length * 2);
        for (Slot* slot = old; slot < old + length; slot++)
        {
            if (!slot->IsEmpty)
            {
                *Find(slot->Hash) = *slot;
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
