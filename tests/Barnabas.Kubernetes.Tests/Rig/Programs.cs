namespace Barnabas.Kubernetes.Tests.Rig;

/// <summary>Finds the programs that <c>./test.sh --install</c> provides, also for a test that is started by hand.</summary>
internal static class Programs
{
    private static readonly string Conda = Path.Combine(Repository.Root, "artifacts", "conda");

    /// <summary>Skips the test if the program is missing.</summary>
    public static string PathOf(string name)
    {
        string[] packages = Directory.Exists(Conda) ? Directory.GetDirectories(Conda) : [];
        string? path = Environment.GetEnvironmentVariable("PATH")!.Split(':')
            .Concat(packages.Select(static package => Path.Combine(package, "bin")))
            .Select(directory => Path.Combine(directory, name))
            .FirstOrDefault(File.Exists);
        Assert.SkipWhen(path is null, $"There is no {name}: run test.sh with --install.");
        return path!;
    }

    public static Task<ToolResult> RunAsync(params string[] command) =>
        Tool.RunAsync(command[0], command[1..], bound: TimeSpan.FromMinutes(90));

    /// <summary>An empty directory for logs, which outlives the test.</summary>
    public static string NewLogDirectory(string name)
    {
        string path = Path.Combine(Repository.Root, "artifacts", "test-results", "kubernetes", name);
        if (Directory.Exists(path))
        {
            Directory.Delete(path, recursive: true);
        }

        return Directory.CreateDirectory(path).FullName;
    }
}
