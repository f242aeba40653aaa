namespace Barnabas.Architecture.Tests;

/// <summary>The source files of the working tree, by their paths from its root.</summary>
internal static class Sources
{
    private static readonly string[] Folders = ["benchmarks", "docs", "packaging", "protocol", "samples", "src", "tests", "tools"];

    public static IEnumerable<string> Files(string pattern) => Directory.EnumerateFiles(Repository.Root, pattern).Select(Relative).Concat(Below(Folders, pattern));

    /// <summary>C# files that people write: nothing generated, nothing built.</summary>
    public static IEnumerable<string> HandWrittenFiles(params string[] folders) => Below(folders, "*.cs");

    public static string Relative(string path) => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/');

    private static IEnumerable<string> Below(string[] folders, string pattern) => folders
        .SelectMany(folder => Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), pattern, SearchOption.AllDirectories))
        .Select(Relative)
        .Where(path => !path.Split('/').Any(part => part is "Generated" or "obj" or "bin"));
}
