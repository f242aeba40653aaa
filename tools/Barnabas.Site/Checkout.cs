using System.Reflection;

namespace Barnabas.Site;

/// <summary>The files of the repository. Paths begin at its root, and have forward slashes.</summary>
/// <param name="Root">The directory of the clone.</param>
/// <param name="Configuration">The name of the directories in artifacts/bin/PROJECT that have the assemblies.</param>
/// <param name="SourceUrl">Where a browser finds the same files, with a final slash. Null if the clone has no such remote.</param>
internal sealed record Checkout(string Root, string Configuration, string? SourceUrl)
{
    public static Checkout OfThisProgram()
    {
        // The program runs in artifacts/bin/PROJECT/CONFIGURATION.
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        string root = Path.GetFullPath(Path.Combine(directory.FullName, "../../../.."));
        string? sourceUrl = typeof(Checkout).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .SingleOrDefault(static attribute => attribute.Key == "SourceUrl")?.Value;
        return new Checkout(root, directory.Name, sourceUrl);
    }

    public string FullPath(string path) => Path.GetFullPath(Path.Combine(Root, path));

    public string Relative(string fullPath) => Path.GetRelativePath(Root, fullPath).Replace('\\', '/');

    public IEnumerable<string> Files(string folder, string pattern) =>
        Directory.EnumerateFiles(FullPath(folder), pattern, SearchOption.AllDirectories).Select(Relative);
}
