namespace Barnabas.Storage.Disk;

/// <summary>Checks whether a disk has free space, and allocates space on it. Stateless.</summary>
internal static class FreeSpace
{
    /// <summary>A reserve is filled only if so many times its size is free.</summary>
    public const int ReserveFactor = 4;

    private const string ProbeFile = ".space-probe";
    private const long MaxMargin = 64 << 20;
    private const int MaxProbe = 1 << 20;
    private const int Chunk = 64 << 10;

    /// <summary>With more free space than this, creating a reserve can wait.</summary>
    private const long Plenty = 1 << 30;

    /// <summary>
    /// Whether logs in a directory can take so many bytes, by default enough for a while. It also tries a write, because the free space of the volume says nothing about quotas, inodes and
    /// file handles.
    /// </summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public static bool HasRoomIn(this IDisk disk, string directory, long needed = MaxMargin)
    {
        var (total, usable) = disk.SpaceOrPlenty(directory);
        long margin = Math.Min(Math.Min(needed, MaxMargin), total / 20);
        if (usable < margin)
        {
            return false;
        }

        string probe = Path.Combine(directory, ProbeFile);
        try
        {
            using IDiskFile file = disk.Open(probe, create: true);
            file.Fill(Math.Min(MaxProbe, margin));
            return true;
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            return false;
        }
        finally
        {
            disk.DeleteFile(probe);
        }
    }

    /// <summary>Whether the logs in a directory would still have room for a while without so many bytes.</summary>
    public static bool CanSpare(this IDisk disk, string directory, long bytes)
    {
        var (total, usable) = disk.SpaceOrPlenty(directory);
        return usable - bytes >= Math.Min(Math.Min(bytes, MaxMargin), total / 20);
    }

    /// <summary>Returns the size of a reserve, if space is getting low but is not nearly exhausted. Otherwise returns null.</summary>
    public static long? ReserveToFill(this IDisk disk, string directory, long maxBytes, int partOfVolume)
    {
        var (total, usable) = disk.SpaceOrPlenty(directory);
        long size = Math.Min(maxBytes, total / partOfVolume);
        return usable < Plenty && usable >= ReserveFactor * size ? size : null;
    }

    /// <summary>Like <see cref="IDisk.Space"/>, but a network share on Windows, whose size .NET cannot determine, counts as empty.</summary>
    public static (long Total, long Usable) SpaceOrPlenty(this IDisk disk, string path) =>
        path.StartsWith(@"\\", StringComparison.Ordinal) ? (long.MaxValue, long.MaxValue) : disk.Space(path);

    /// <summary>
    /// Extends a file to this length, with allocated blocks. Setting its length would take no space, nor would zeros on a file system that compresses.
    /// </summary>
    public static void Fill(this IDiskFile file, long length)
    {
        long at = file.Length;
        if (at >= length)
        {
            return;
        }

        var noise = new Random((int)at);
        byte[] chunk = new byte[Chunk];
        for (; at < length; at += Chunk)
        {
            noise.NextBytes(chunk);
            file.Write(chunk.AsSpan(0, (int)Math.Min(Chunk, length - at)), at);
        }
    }
}
