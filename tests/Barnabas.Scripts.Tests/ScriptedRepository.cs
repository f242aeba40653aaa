using System.Diagnostics;

namespace Barnabas.Scripts.Tests;

/// <summary>A directory with <c>test.sh</c> and test projects that print what a test gives them. Nothing is built and nothing is installed.</summary>
internal sealed class ScriptedRepository : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("barnabas-test-script-").FullName;

    public ScriptedRepository()
    {
        File.Copy(Path.Combine(Repository.Root, "test.sh"), Path.Combine(_root, "test.sh"));
        foreach (string command in new[] { "dotnet", "apt-get", "sudo" })
        {
            Script(Path.Combine(_root, "commands", command), "exit 0");
        }
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    /// <summary>Adds a test project. Each of its runs prints the next text, whose last line is "exit CODE", or "wait" for a run without an end.</summary>
    public void Project(string name, params string[] runs)
    {
        Directory.CreateDirectory(Path.Combine(_root, "tests", name));
        for (int run = 0; run < runs.Length; run++)
        {
            File.WriteAllText(Path.Combine(_root, "tests", name, $"{run + 1}"), runs[run] + "\n");
        }

        Script(Path.Combine(_root, "artifacts", "bin", name, "debug", name), $$"""
            shift 4
            echo "$*" >>tests/{{name}}/runs
            run=tests/{{name}}/$(wc -l <tests/{{name}}/runs)
            grep -v '^exit \|^wait$' "$run"
            grep -q '^wait$' "$run" && exec sleep 60
            exit "$(sed -n 's/^exit //p' "$run")"
            """);
    }

    /// <summary>The arguments of each run of a project, beside those that all runs have.</summary>
    public IReadOnlyList<string> RunsOf(string name) => File.ReadAllLines(Path.Combine(_root, "tests", name, "runs"));

    public ScriptResult Test(int seconds = 900)
    {
        ProcessStartInfo start = new("bash", [Path.Combine(_root, "test.sh")]) { RedirectStandardOutput = true };
        start.Environment["PATH"] = Path.Combine(_root, "commands") + ":" + Environment.GetEnvironmentVariable("PATH");
        start.Environment["TEST_SECONDS"] = $"{seconds}";
        start.Environment.Remove("CONFIGURATION");
        using Process process = Process.Start(start)!;
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return new ScriptResult(process.ExitCode, output);
    }

    private static void Script(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, $"#!/usr/bin/env bash\n{text}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }
}

internal sealed record ScriptResult(int ExitCode, string Output)
{
    public string LastLine => Output.TrimEnd('\n').Split('\n')[^1];

    public IReadOnlyList<string> Flaky => [.. Output.Split('\n').Where(line => line.StartsWith("FLAKY", StringComparison.Ordinal))];
}
