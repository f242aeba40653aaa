using System.Reflection;

namespace Barnabas.Tools.Tests.Running;

/// <summary>
/// <c>BARNABAS_RECORD_APACHE=1 ./test.sh --all Tools</c> records the output of Apache Kafka's tools again. This project starts no processes, so with that
/// switch it loads the code that runs them from the end-to-end project, which must have been built.
/// </summary>
internal static class Recording
{
    private const string Project = "Barnabas.Tools.EndToEnd.Tests";

    private static readonly Lazy<Runner> Loaded = new(Load);

    internal delegate Task<ToolResult> Runner(string version, string tool, string[] arguments, string input);

    public static bool IsOn { get; } = Environment.GetEnvironmentVariable("BARNABAS_RECORD_APACHE") == "1";

    /// <param name="version">Of Apache Kafka.</param>
    /// <param name="tool">By the name of its kafka-*.sh.</param>
    /// <param name="arguments">What follows it.</param>
    /// <param name="input">Standard input.</param>
    public static Task<ToolResult> RunApacheToolAsync(string version, string tool, string[] arguments, string input) =>
        Loaded.Value(version, tool, arguments, input);

    internal static Runner Load()
    {
        string path = Path.Combine(Repository.Root, "artifacts", "bin", Project, new DirectoryInfo(AppContext.BaseDirectory).Name, $"{Project}.dll");
        Assert.True(File.Exists(path), $"Recording needs {path}: build tests/{Project} first.");
        return Assembly.LoadFrom(path).GetType($"{Project}.Running.ApacheTool", throwOnError: true)!.GetMethod("RunAsync")!.CreateDelegate<Runner>();
    }
}
