using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tests.Support;

/// <summary>Reads and writes files that a log may have open. On Windows the methods of <see cref="File"/> fail then, because they do not share the file.</summary>
internal static class SharedFile
{
    public static byte[] ReadAllBytes(string path) => FileDisk.Instance.ReadFile(path);

    public static void WriteAllBytes(string path, byte[] bytes)
    {
        using IDiskFile file = FileDisk.Instance.Open(path, create: true);
        file.SetLength(0);
        file.Write(bytes, 0);
    }
}
