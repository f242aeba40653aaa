namespace Barnabas.Cli.Processes;

/// <summary>Makes two names of one file comparable. Stateless.</summary>
internal static class CanonicalPath
{
    /// <summary>Linux's limit, which ends a cycle of links.</summary>
    private const int MaxLinks = 40;

    public static StringComparison Comparison => OperatingSystem.IsWindows() ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;

    /// <summary>The full path with every symbolic link resolved. The file need not exist.</summary>
    public static string Of(string path)
    {
        int links = 0;
        return Resolve(Path.GetFullPath(path));

        string Resolve(string full)
        {
            if (Path.GetDirectoryName(full) is not { } parent)
            {
                return full;
            }

            parent = Resolve(parent);
            var file = new FileInfo(Path.Combine(parent, Path.GetFileName(full)));
            return file.LinkTarget is { } target && ++links <= MaxLinks ? Resolve(Path.GetFullPath(target, parent)) : file.FullName;
        }
    }
}
