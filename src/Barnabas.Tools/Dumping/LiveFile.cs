namespace Barnabas.Tools.Dumping;

/// <summary>Reads a file that a running broker may have open. On Windows, <see cref="File.ReadAllBytes"/> cannot. Stateless.</summary>
internal static class LiveFile
{
    public static byte[] ReadAllBytes(string path)
    {
        // Read to the end of the file instead of trusting its length, because the broker may truncate it meanwhile.
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        return bytes.ToArray();
    }
}
