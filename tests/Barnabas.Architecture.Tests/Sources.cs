namespace Barnabas.Architecture.Tests;

/// <summary>The source files of the working tree.</summary>
internal static class Sources
{
    /// <summary>C# files that people write: nothing generated, nothing built.</summary>
    public static IEnumerable<string> HandWrittenFiles(params string[] folders) => folders
        .Select(folder => Path.Combine(Repository.Root, folder))
        .Where(Directory.Exists)
        .SelectMany(folder => Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories))
        .Select(path => Path.GetRelativePath(Repository.Root, path).Replace('\\', '/'))
        .Where(path => !path.Split('/').Any(part => part is "Generated" or "obj" or "bin"));
}
