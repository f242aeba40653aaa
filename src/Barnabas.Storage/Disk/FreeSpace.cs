namespace Barnabas.Storage.Disk;

/// <summary>Finds out whether a disk has room, and takes room on it. Stateless.</summary>
internal static class FreeSpace
{
    private const string ProbeFile = ".space-probe";
    private const long LargestMargin = 64 << 20;
    private const int LargestProbe = 1 << 20;
    private const int Chunk = 64 << 10;

    /// <summary>
    /// Whether logs in a directory can be written for a while. It also tries a write, because the free space of the volume says nothing about quotas, inodes and
    /// file handles.
    /// </summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public static bool HasRoomIn(this IDisk disk, string directory)
    {
        var (total, usable) = disk.Space(directory);
        long margin = Math.Min(LargestMargin, total / 20);
        if (usable < margin)
        {
            return false;
        }

        string probe = Path.Combine(directory, ProbeFile);
        try
        {
            using IDiskFile file = disk.Open(probe, create: true);
            file.Fill(Math.Min(LargestProbe, margin / 2));
            return true;
        }
        catch (IOException failure) when (failure.IsPassing())
        {
            return false;
        }
        finally
        {
            disk.DeleteFile(probe);
        }
    }

    /// <summary>Makes a file as long as this, with blocks of its own. Setting its length would take no space.</summary>
    public static void Fill(this IDiskFile file, long length)
    {
        byte[]? zeros = null;
        for (long at = file.Length; at < length; at += Chunk)
        {
            file.Write((zeros ??= new byte[Chunk]).AsSpan(0, (int)Math.Min(Chunk, length - at)), at);
        }
    }
}
