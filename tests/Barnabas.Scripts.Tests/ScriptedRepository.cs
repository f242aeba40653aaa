using System.Diagnostics;

namespace Barnabas.Scripts.Tests;

/// <summary>A directory with <c>test.sh</c> and test projects that print what a test gives them. Nothing is built and nothing is installed.</summary>
internal sealed class ScriptedRepository : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("barnabas-test-script-").FullName;

    public ScriptedRepository()
    {
        File.Copy(Path.Combine(Repository.Root, "test.sh"), Path.Combine(_root, "test.sh"));
        Directory.CreateDirectory(Path.Combine(_root, "bin"));
        File.Copy(Path.Combine(Repository.Root, "bin", "find-runtime.sh"), Path.Combine(_root, "bin", "find-runtime.sh"));
        Directory.CreateDirectory(Path.Combine(_root, "tests", "runner"));
        foreach (string part in Directory.GetFiles(Path.Combine(Repository.Root, "tests", "runner"), "*.sh"))
        {
            File.Copy(part, Path.Combine(_root, "tests", "runner", Path.GetFileName(part)));
        }

        StormParts(Repository.Read("tests/storm-parts.txt"));

        // A package that no machine has.
        File.AppendAllText(Path.Combine(_root, "tests", "runner", "system-packages.sh"), "system_packages=(absent)\n");
        File.AppendAllText(Path.Combine(_root, "tests", "runner", "conda-packages.sh"), "conda_packages=(\"${conda_packages[@]/#/absent-}\")\n");
        Script(Path.Combine(_root, "tests", "runner", "precompile.sh"), "exit 0");
        Script(Path.Combine(_root, "commands", "sudo"), "exec \"$@\"");
        foreach (string command in (string[])["dotnet", "apt-get", "dpkg", "micromamba"])
        {
            Script(Path.Combine(_root, "commands", command), $"[ \"$1\" = --list-runtimes ] || echo \"{command} $*\" >>'{_root}/commands.log'");
        }

        // That is the awk of macOS.
        if (File.Exists("/usr/bin/original-awk"))
        {
            File.CreateSymbolicLink(Path.Combine(_root, "commands", "awk"), "/usr/bin/original-awk");
        }

        AllowSkips();
    }

    /// <summary>What was run of dotnet and the package manager, with the arguments.</summary>
    public IReadOnlyList<string> Commands => File.ReadAllLines(Path.Combine(_root, "commands.log"));

    public void Dispose() => Directory.Delete(_root, recursive: true);

    public void AllowSkips(params string[] lines) => File.WriteAllLines(Path.Combine(_root, "tests", "allowed-skips.txt"), ["# A comment", "", .. lines]);

    public void StormParts(string table) => File.WriteAllText(Path.Combine(_root, "tests", "storm-parts.txt"), table);

    /// <summary>Adds a test project of the first tier.</summary>
    public void Project(string name, params string[] runs)
    {
        OuterProject(name, runs);
        File.AppendAllText(Path.Combine(_root, "Barnabas.slnx"), $"<Project Path=\"tests/{name}/{name}.csproj\" />\n");
    }

    /// <summary>Adds a test project that needs --all. Each of its runs prints the next text, whose last line is "exit CODE", or "wait" for a run without an end.</summary>
    public void OuterProject(string name, params string[] runs)
    {
        File.AppendAllText(Path.Combine(_root, "tests", "All.slnx"), $"<Project Path=\"{name}/{name}.csproj\" />\n");
        Directory.CreateDirectory(Path.Combine(_root, "tests", name));
        for (int run = 0; run < runs.Length; run++)
        {
            File.WriteAllText(Path.Combine(_root, "tests", name, $"{run + 1}"), runs[run] + "\n");
        }

        Script(Path.Combine(_root, "artifacts", "bin", name, "debug", name), $$"""
            echo '<test id="1" name="a &lt; b" time="1.5" type="{{name}}.T" method="Reads" />'{,} >"$6"
            shift 6
            echo "$*" >>tests/{{name}}/runs
            echo "all=$BARNABAS_ALL storm=$BARNABAS_STORM strict=$BARNABAS_STRICT" >tests/{{name}}/switches
            run=tests/{{name}}/$(wc -l <tests/{{name}}/runs)
            grep -v '^exit \|^wait$' "$run"
            grep -q '^wait$' "$run" && exec sleep 60
            exit "$(sed -n 's/^exit //p' "$run")"
            """);
    }

    public void Source(string project, string text) => File.WriteAllText(Path.Combine(_root, "tests", project, "Source.cs"), text);

    /// <summary>The arguments of each run of a project, beside those that all runs have.</summary>
    public IReadOnlyList<string> RunsOf(string name) => Path.Combine(_root, "tests", name, "runs") is var runs && File.Exists(runs) ? File.ReadAllLines(runs) : [];

    /// <summary>The variables that tell a project its tier, as it saw them.</summary>
    public string SwitchesOf(string name) => File.ReadAllText(Path.Combine(_root, "tests", name, "switches")).Trim();

    public ScriptResult Test(string arguments = "--sdk", int seconds = 900, bool isCi = false)
    {
        ProcessStartInfo start = new("bash", [Path.Combine(_root, "test.sh"), .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)]) { RedirectStandardOutput = true };
        start.Environment["PATH"] = Path.Combine(_root, "commands") + ":" + Environment.GetEnvironmentVariable("PATH");
        start.Environment["TEST_SECONDS"] = $"{seconds}";
        start.Environment["CI"] = isCi ? "true" : null;
        foreach (string inherited in (string[])["CONFIGURATION", "BARNABAS_ALL", "BARNABAS_STORM", "BARNABAS_STRICT"])
        {
            start.Environment.Remove(inherited);
        }

        using Process process = ScriptProcess.Start(start);
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return new ScriptResult(process.ExitCode, output);
    }

    public static void Script(string path, string text)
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
