using System.Text;

namespace Barnabas.Storage.Disk;

/// <summary>Creates directories and reads and replaces small files on any disk. Changes survive a power loss.</summary>
internal static class DiskExtensions
{
    /// <summary>
    /// Creates a directory and any missing parents. Syncs their names too, because without them nothing in the directory would survive a power loss.
    /// </summary>
    public static void EnsureDirectory(this IDisk disk, string path)
    {
        if (disk.DirectoryExists(path) || Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path))) is not { } parent)
        {
            return;
        }

        disk.EnsureDirectory(parent);
        disk.CreateDirectory(path);
        new LogSyncer(disk, parent).SyncDirectory(parent);
    }

    /// <summary>Frees the space of a directory, and keeps its name. Like a deletion of the directory, it follows no link.</summary>
    internal static void DeleteFilesIn(this IDisk disk, string directory, Func<string, bool>? isKept = null)
    {
        foreach (string name in disk.IsLink(directory) ? [] : disk.Files(directory))
        {
            if (isKept?.Invoke(name) != true)
            {
                disk.DeleteFile(Path.Combine(directory, name));
            }
        }
    }

    public static byte[] ReadFile(this IDisk disk, string path)
    {
        using IDiskFile file = disk.Open(path, create: false);
        byte[] bytes = new byte[file.Length];
        int read = file.Read(bytes, 0);
        return read == bytes.Length ? bytes : bytes[..read];
    }

    public static string ReadText(this IDisk disk, string path) => Encoding.UTF8.GetString(disk.ReadFile(path));

    /// <summary>
    /// Replaces a file so that a reader, or a start after a crash, finds either the old content or the new. Writes a temporary file, syncs it, renames
    /// it over the old one, and syncs the directory.
    /// </summary>
    public static void ReplaceFile(this IDisk disk, string path, ReadOnlySpan<byte> content) => LogSyncer.Beside(disk, path).Replace(path, content);

    public static void ReplaceFile(this IDisk disk, string path, string content) => disk.ReplaceFile(path, Encoding.UTF8.GetBytes(content));

    /// <summary>Copies a range of a file to another, by default to its beginning.</summary>
    internal static void CopyTo(this IDiskFile from, IDiskFile to, long start, long end, byte[] buffer, long at = 0)
    {
        for (long position = start; position < end;)
        {
            int read = from.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - position)), position);
            to.Write(read > 0 ? buffer.AsSpan(0, read) : throw new EndOfStreamException("A file has shrunk while it was being copied."), at + position - start);
            position += read;
        }
    }
}
