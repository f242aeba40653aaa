using System.Text;

namespace Barnabas.Storage.Disk;

/// <summary>Creates directories and reads and replaces small files on any disk. Changes survive a power loss.</summary>
public static class DiskExtensions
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
        disk.SyncDirectory(parent);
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
    public static void ReplaceFile(this IDisk disk, string path, ReadOnlySpan<byte> content) => disk.ReplaceFile(path, content, syncDirectory: true);

    /// <summary>Replaces a file in the same way. Without <paramref name="syncDirectory"/> the caller syncs the directory, once for several files.</summary>
    internal static void ReplaceFile(this IDisk disk, string path, ReadOnlySpan<byte> content, bool syncDirectory)
    {
        string temporary = path + ".tmp";
        using (IDiskFile file = disk.Open(temporary, create: true))
        {
            file.SetLength(0);
            file.Write(content, 0);
            file.Flush();
        }

        disk.MoveFile(temporary, path);
        if (syncDirectory)
        {
            disk.SyncDirectory(Path.GetDirectoryName(path)!);
        }
    }

    public static void ReplaceFile(this IDisk disk, string path, string content) => disk.ReplaceFile(path, Encoding.UTF8.GetBytes(content));
}
