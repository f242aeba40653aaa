namespace Barnabas.Tests;

/// <summary>The working tree that the tests were built from.</summary>
public static class Repository
{
    public static string Root { get; } = FindRoot();

    /// <summary>A file or directory in <c>tests/data</c>, which has Apache Kafka's protocol as data and the data directories of earlier releases.</summary>
    public static string Data(params ReadOnlySpan<string> path) => Path.Combine([Root, "tests", "data", .. path]);

    public static string Read(string path) => File.ReadAllText(Path.Combine(Root, path));

    /// <summary>Checks only a clone on Unix, because Windows has no run bits, and a ZIP download may have lost them.</summary>
    public static void AssertExecutable(string path)
    {
        if (!OperatingSystem.IsWindows() && Path.Exists(Path.Combine(Root, ".git")))
        {
            Assert.True(File.GetUnixFileMode(path).HasFlag(UnixFileMode.UserExecute), $"{path} is not executable");
        }
    }

    private static string FindRoot()
    {
        DirectoryInfo directory = new(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(directory.FullName, "Barnabas.slnx")))
        {
            directory = directory.Parent ?? throw new InvalidOperationException("The tests must run inside the repository.");
        }

        return directory.FullName;
    }
}
