namespace Barnabas.Tests;

/// <summary>A directory that ends with its test.</summary>
public sealed class TemporaryDirectory : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("barnabas-test-").FullName;

    public string Combine(params string[] parts) => System.IO.Path.Combine([Path, .. parts]);

    public void Dispose() => Directory.Delete(Path, recursive: true);

    /// <summary>Copies a directory with its files, as a crash leaves them.</summary>
    public static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (string file in Directory.GetFiles(from))
        {
            // A snapshot is read-only, and cannot be overwritten.
            string copy = System.IO.Path.Combine(to, System.IO.Path.GetFileName(file));
            File.Delete(copy);
            File.Copy(file, copy);
        }

        foreach (string directory in Directory.GetDirectories(from))
        {
            Copy(directory, System.IO.Path.Combine(to, System.IO.Path.GetFileName(directory)));
        }
    }
}
