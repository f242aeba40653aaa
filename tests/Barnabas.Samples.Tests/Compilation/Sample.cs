using System.Collections.Concurrent;

namespace Barnabas.Samples.Tests.Compilation;

/// <summary>The programs of <c>samples/</c>, each compiled once. Thread-safe.</summary>
internal static class Sample
{
    private static readonly ConcurrentDictionary<string, Lazy<byte[]>> Compiled = [];

    public static string Directory => Path.Combine(Repository.Root, "samples");

    public static IEnumerable<string> Names => System.IO.Directory.EnumerateFiles(Directory, "*.cs").Select(static path => Path.GetFileNameWithoutExtension(path)!).Order(StringComparer.Ordinal);

    public static string Source(string name) => File.ReadAllText(Path.Combine(Directory, name + ".cs"));

    public static byte[] Assembly(string name) =>
        Compiled.GetOrAdd(name, static name => new(() => ProgramCompiler.Compile("Sample." + name, (name + ".cs", Source(name))))).Value;
}
