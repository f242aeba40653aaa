using System.Diagnostics;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Barnabas.Tests.Processes;

/// <summary>The small Java programs of the Programs folder, which use Apache Kafka's client and tools. They are compiled once for all runs.</summary>
public static class JavaProgram
{
    private const string JarName = "programs.jar";

    private static readonly TimeSpan CompileBound = TimeSpan.FromSeconds(60);
    private static readonly Lazy<Task> Compiled = new(static () => JavaCache.GetAsync(JarName, CompileAsync));

    /// <summary>What is made of the programs, and of Apache Kafka's classes for them: a directory for each state of the sources, the jars and Java.</summary>
    public static string Directory { get; } = Path.Combine(Repository.Root, "artifacts", "java", Fingerprint());

    public static string Jar { get; } = Path.Combine(Directory, JarName);

    private static string[] Sources => System.IO.Directory.GetFiles(Path.Combine(Repository.Root, "tests", "Barnabas.TestProcesses", "Apache", "Programs"), "*.java");

    /// <summary>Starts a program whose output the caller reads while it runs.</summary>
    public static async Task<Process> StartAsync(string program, params string[] arguments) => await StartAsync("4.3", program, arguments);

    /// <param name="version">Whose classes it uses, "4.3" or "3.9".</param>
    /// <param name="program">Its class.</param>
    /// <param name="arguments">Of the program.</param>
    public static async Task<Process> StartAsync(string version, string program, string[] arguments)
    {
        await RequireAsync(version);
        return Process.Start(Tool.Describe("java", await JavaCommand.DescribeAsync(version, "256m", program, arguments), null))!;
    }

    public static async Task<ToolResult> RunAsync(string program, params string[] arguments)
    {
        await RequireAsync("4.3");
        return await Tool.RunAsync("java", await JavaCommand.DescribeAsync("4.3", "256m", program, arguments));
    }

    /// <summary>Compiles the programs if that has not been done. Skips the test if it cannot be.</summary>
    public static async Task RequireAsync(string version)
    {
        ApacheKafka.Require(version);
        Assert.SkipUnless(CanCompile, "There is no Java compiler (Debian: openjdk-17-jdk-headless).");
        await Compiled.Value;
    }

    public static bool CanCompile => Tool.OnPath("javac");

    private static async Task CompileAsync(string jar)
    {
        using TemporaryDirectory work = new();
        string classes = Path.Combine(work.Path, "classes");
        (await Tool.RunAsync("javac", [.. Jvm.Flags.Select(static flag => $"-J{flag}"), "-proc:none", "-nowarn", "-d", classes, "-cp", $"{ApacheKafka.Libraries("4.3")}/*", .. Sources], bound: CompileBound)).Succeeded();
        await ZipFile.CreateFromDirectoryAsync(classes, jar);
    }

    private static string Fingerprint()
    {
        if (ApacheKafka.MissingBecause("4.3") is not null)
        {
            return "none";
        }

        string java = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Select(static directory => Path.Combine(directory, "java")).First(File.Exists);
        string jars = ApacheKafka.Libraries("4.3");
        IEnumerable<FileInfo> files = [new(File.ResolveLinkTarget(java, returnFinalTarget: true)?.FullName ?? java), .. new DirectoryInfo(jars).GetFiles("*.jar").OrderBy(static jar => jar.Name, StringComparer.Ordinal)];
        string described = string.Concat(files.Select(static file => $"{file.FullName} {file.Length} {file.LastWriteTimeUtc.Ticks}\n").Concat(Sources.Order(StringComparer.Ordinal).Select(File.ReadAllText)));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(described)))[..16];
    }
}
