namespace Barnabas.Network.Security;

/// <summary>Reads a file that a setting names. Anyone who may alter configurations can choose the path, so time and memory are bounded. Stateless.</summary>
internal static class SmallFile
{
    private const int MaxBytes = 16 << 20;

    /// <summary>The target file, after following any links.</summary>
    /// <remarks>.NET resolves a link textually, and goes wrong at a ".." below a linked directory. The link then stands in for the file.</remarks>
    public static FileInfo Find(string path) => File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true) is FileInfo { Exists: true } target ? target : new(path);

    /// <summary>Pipes and devices have no length, and count as empty: even opening one may block forever.</summary>
    /// <exception cref="IOException">The file is missing or too large.</exception>
    public static byte[] Read(string path) => Find(path).Length switch
    {
        0 => [],
        <= MaxBytes => File.ReadAllBytes(path),
        _ => throw new IOException($"it is larger than {MaxBytes >> 20} MiB"),
    };
}
