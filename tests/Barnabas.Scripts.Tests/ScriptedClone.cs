using System.Diagnostics;

namespace Barnabas.Scripts.Tests;

/// <summary>
/// A clone with the real scripts of <c>bin/</c>, one source file, and a script in the place of <c>dotnet</c>. The executable that it builds prints its kind
/// ("plain" or "compiled") and the text of the source. A test holds a build of either kind, or makes it fail, by creating a file.
/// </summary>
internal sealed class ScriptedClone : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    // Like MSBuild, it reuses an intermediate file that is newer than the source, and leaves a compiler server behind.
    private const string Dotnet = """
        [ "$1" != --list-runtimes ] || exit
        for argument; do
            case $argument in
                -p:PublishReadyToRun=true) kind=compiled ;;
                -p:PublishReadyToRun=false) kind=plain ;;
                -p:IsServerBuild=true) work=artifacts/server-build ;;
                -p:PublishDir=*) output=${argument#*=../../} ;;
            esac
        done
        # The clock of file times may tick only every 10 ms.
        sleep 0.02
        sleep 300 &
        echo $! >>servers
        text=$(cat src/source)
        echo "  Barnabas.Protocol -> $work/Barnabas.Protocol.dll"
        if [ ! "$work/$kind" -nt src/source ]; then
            echo half-written >"$work/$kind"
            fresh=1
        fi
        echo $kind >>publishes
        while [ -e hold-$kind ]; do sleep 0.05; done
        if [ -e fail-$kind ]; then
            rm "$work/$kind"
            echo "error CS0000: no $kind build"
            exit 1
        fi
        [ -z "$fresh" ] || echo "$text" >"$work/$kind"
        mkdir "$output"
        echo "$kind $(cat "$work/$kind")" >"$output/assembly"
        printf '#!/usr/bin/env bash\nif [ "$1" = lazily ]; then echo started; read -r; fi\ncat "${0%%/*}/assembly"\n' >"$output/barnabas"
        chmod +x "$output/barnabas"
        """;

    /// <summary>All that the scripts may need, apart from a program that locks.</summary>
    private static readonly string[] Programs =
        ["bash", "cat", "chmod", "cp", "date", "find", "ln", "ls", "mkdir", "mv", "nice", "nohup", "ps", "readlink", "rm", "sed", "sleep", "touch"];

    private readonly TemporaryDirectory _directory = new();
    private readonly List<Process> _started = [];

    /// <param name="locker">The only program on the path that can lock a file: <c>flock</c>, or <c>perl</c> as on macOS.</param>
    public ScriptedClone(string locker = "perl")
    {
        Assert.SkipWhen(OperatingSystem.IsWindows() || Find(locker) is null, $"The scripts need bash and {locker}.");
        Root = Path.Combine(_directory.Path, "a clone");
        foreach (string folder in new[] { "bin", "commands", "config", "packaging", "protocol", "src", "tools/Barnabas.Protocol.Generator/Schemas" })
        {
            Directory.CreateDirectory(PathOf(folder));
        }

        IEnumerable<string> copied = Directory.GetFiles(Path.Combine(Repository.Root, "bin")).Concat(Directory.GetFiles(Path.Combine(Repository.Root, "config")));
        foreach (string file in copied.Select(path => Path.GetRelativePath(Repository.Root, path)).Concat(["packaging/install.sh", "packaging/NOTICE", "LICENSE", "global.json", "version.txt", "Directory.Build.props"]))
        {
            File.Copy(Path.Combine(Repository.Root, file), PathOf(file));
        }

        foreach (string program in Programs.Append(locker).Select(Find).OfType<string>())
        {
            File.CreateSymbolicLink(PathOf($"commands/{Path.GetFileName(program)}"), program);
        }

        File.WriteAllText(PathOf("commands/dotnet"), $"#!/usr/bin/env bash\n{Dotnet}\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(PathOf("commands/dotnet"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        Edit("one");
    }

    public string Root { get; }

    /// <summary>The kind of every build that has begun.</summary>
    public string[] Publishes => Lines("publishes");

    public string[] Builds => Directory.GetDirectories(PathOf("artifacts/server-builds"));

    public string PathOf(string name) => Path.Combine(Root, name);

    public void Edit(string text) => File.WriteAllText(PathOf("src/source"), text);

    public void Hold(string kind) => File.WriteAllText(PathOf($"hold-{kind}"), "");

    public void Release(string kind) => File.Delete(PathOf($"hold-{kind}"));

    public void Fail(string kind) => File.WriteAllText(PathOf($"fail-{kind}"), "");

    public Task UntilPublishesAsync(params string[] kinds) => Poll.UntilAsync($"the builds {string.Join(", ", kinds)}", Timeout, () => Publishes.SequenceEqual(kinds));

    public Task UntilBuiltAsAsync(string state) =>
        Poll.UntilAsync($"a build that is {state}", Timeout, () => Lines("artifacts/server.stamp") is [_, var current] && current.EndsWith($" {state}", StringComparison.Ordinal));

    public Task UntilCompilerServersHaveExitedAsync() => Poll.UntilAsync("the exit of all compiler servers", Timeout, async () =>
        (await RunAsync($"ps -o stat= -p {string.Join(',', Lines("servers"))}")).Output.Split('\n', StringSplitOptions.TrimEntries).All(state => state is "" or ['Z', ..]));

    public Process Start(string command)
    {
        ProcessStartInfo start = new("bash", ["-c", command]) { WorkingDirectory = Root, RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["PATH"] = PathOf("commands");
        _started.Add(ScriptProcess.Start(start));
        return _started[^1];
    }

    public Task<CommandResult> RunAsync(string command) => FinishAsync(Start(command));

    /// <summary>Reads both streams to their end, so it times out if a process in the background keeps one open.</summary>
    public static async Task<CommandResult> FinishAsync(Process process)
    {
        string[] texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()).WaitAsync(Timeout);
        await process.WaitForExitAsync().WaitAsync(Timeout);
        return new CommandResult(process.ExitCode, texts[0].TrimEnd('\n'), texts[1]);
    }

    public async ValueTask DisposeAsync()
    {
        Release("plain");
        Release("compiled");
        foreach (Process process in _started)
        {
            process.Kill(entireProcessTree: true);
            process.Dispose();
        }

        // A build in the background would write into the directory while it is being deleted.
        await Poll.UntilAsync("the exit of the build in the background", Timeout, async () =>
            !(await RunAsync("ps -A -ww -o args=")).Output.Contains(PathOf("bin/build.sh"), StringComparison.Ordinal));
        _directory.Dispose();
    }

    private string[] Lines(string name) => File.Exists(PathOf(name)) ? File.ReadAllLines(PathOf(name)) : [];

    private static string? Find(string program) =>
        Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator).Select(directory => Path.Combine(directory, program)).FirstOrDefault(File.Exists);
}

internal sealed record CommandResult(int ExitCode, string Output, string Errors);
