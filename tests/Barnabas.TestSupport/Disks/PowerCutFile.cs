namespace Barnabas.Tests;

/// <summary>A file of a <see cref="PowerCutDisk"/>: its bytes as they are, and as they were synced.</summary>
internal sealed class PowerCutFile(TimeProvider time) : Inode
{
    /// <summary>Small, as are the files of the tests: several batches have several pages.</summary>
    private const int PageBytes = 64;

    private readonly List<int> _lengthsSinceSync = [0];
    private byte[] _bytes = [];
    private byte[] _synced = [];

    public byte[] Bytes => _bytes;

    public int Length => _bytes.Length;

    /// <summary>Milliseconds since the epoch.</summary>
    public long LastModified { get; set; } = time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Write(ReadOnlySpan<byte> bytes, int position)
    {
        SetLength(Math.Max(Length, position + bytes.Length));
        bytes.CopyTo(_bytes.AsSpan(position));
    }

    public void SetLength(int length)
    {
        Array.Resize(ref _bytes, length);
        _lengthsSinceSync.Add(length);
        LastModified = time.GetUtcNow().ToUnixTimeMilliseconds();
    }

    public void Sync()
    {
        _synced = [.. _bytes];
        _lengthsSinceSync.Clear();
        _lengthsSinceSync.Add(Length);
    }

    public PowerCutFile AfterPowerCut(Random random)
    {
        var after = new PowerCutFile(time);
        after.SetLength(_lengthsSinceSync[random.Next(_lengthsSinceSync.Count)]);

        // Often all of a file is on the disk, or nothing new.
        int writtenOf4 = random.Next(5);
        for (int page = 0; page < after.Length; page += PageBytes)
        {
            byte[] source = random.Next(4) < writtenOf4 ? _bytes : _synced;
            ReadOnlySpan<byte> bytes = source.AsSpan(Math.Min(page, source.Length));
            bytes[..Math.Min(bytes.Length, Math.Min(PageBytes, after.Length - page))].CopyTo(after._bytes.AsSpan(page));
        }

        after.Sync();
        return after;
    }
}
