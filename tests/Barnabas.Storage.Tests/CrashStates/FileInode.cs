using System.IO.Hashing;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>A file. A power cut leaves any length that it had since its last sync, with the old bytes, the new ones, or one write torn. Immutable.</summary>
internal sealed class FileInode : Inode
{
    private readonly byte[] _synced;

    /// <summary>The latest bytes at each position, including those that were cut off since the last sync.</summary>
    private readonly byte[] _written;
    private readonly int[] _lengths;
    private readonly Range[] _writes;

    private FileInode(byte[] bytes)
        : this(bytes, bytes, bytes, [bytes.Length], [])
    {
    }

    private FileInode(byte[] bytes, byte[] synced, byte[] written, int[] lengths, Range[] writes)
    {
        Bytes = bytes;
        Hash = XxHash3.HashToUInt64(bytes);
        _synced = synced;
        _written = written;
        _lengths = lengths;
        _writes = writes;
    }

    public static FileInode Empty { get; } = new([]);

    /// <summary>What a read returns.</summary>
    public byte[] Bytes { get; }

    public ulong Hash { get; }

    public bool EndsInZeros => Bytes.AsSpan().EndsWith(new byte[12]);

    public bool IsSynced => _lengths.Length == 1 && _writes.Length == 0;

    /// <summary>Every content that may survive. The first is the whole file.</summary>
    public FileInode[] Survivors => field ??= IsSynced ? [this] : [.. AllContents().Select(static bytes => new FileInode(bytes)).DistinctBy(static file => file.Hash)];

    /// <summary>The file whole, as it was synced, and with its length but none of its new bytes.</summary>
    public FileInode[] Extremes => field ??= IsSynced ? [this, this, this] : [Synced(), new(_synced), AfterFailedSync().Synced()];

    public FileInode Written(ReadOnlySpan<byte> bytes, int position)
    {
        int end = position + bytes.Length;
        byte[] current = Resized(Bytes, Math.Max(Bytes.Length, end));
        bytes.CopyTo(current.AsSpan(position));
        return Changed(current, [.. _writes, position..end]);
    }

    public FileInode WithLength(int length) => length == Bytes.Length ? this : Changed(Resized(Bytes, length), _writes);

    public FileInode Synced() => IsSynced ? this : new FileInode(Bytes);

    /// <summary>The kernel has dropped the pages that it could not write, so a second sync succeeds and saves nothing.</summary>
    public FileInode AfterFailedSync() => new(Resized(_synced, Bytes.Length), _synced, _synced, _lengths, []);

    private static byte[] Resized(byte[] bytes, int length)
    {
        byte[] resized = new byte[length];
        bytes.AsSpan(0, Math.Min(length, bytes.Length)).CopyTo(resized);
        return resized;
    }

    private FileInode Changed(byte[] current, Range[] writes)
    {
        byte[] written = Resized(_written, Math.Max(_written.Length, current.Length));
        current.CopyTo(written, 0);
        int[] lengths = _lengths.Contains(current.Length) ? _lengths : [.. _lengths, current.Length];
        return new FileInode(current, _synced, written, lengths, writes);
    }

    private IEnumerable<byte[]> AllContents()
    {
        yield return Bytes;
        foreach (int length in _lengths)
        {
            yield return Resized(_written, length);
            yield return Resized(_synced, length);
        }

        byte[] old = Resized(_synced, Bytes.Length);
        foreach (Range write in _writes.Where(write => write.End.Value <= Bytes.Length))
        {
            Range secondHalf = ((write.Start.Value + write.End.Value) / 2)..write.End;
            byte[] torn = [.. Bytes];
            old.AsSpan(secondHalf).CopyTo(torn.AsSpan(secondHalf));
            yield return torn;
        }
    }
}
