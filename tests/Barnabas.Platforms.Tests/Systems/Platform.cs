using System.IO.Compression;

namespace Barnabas.Platforms.Tests.Systems;

/// <summary>
/// The archive for one platform, a way to run its programs, and a broker from it. The tests of one class share it and run one after another. Everything is
/// set up on first use, because only a test can be skipped.
/// </summary>
public abstract class Platform(string rid) : IAsyncDisposable
{
    /// <summary>For any one step: emulated programs are slow, and other tests run beside them.</summary>
    public static readonly TimeSpan Bound = TimeSpan.FromMinutes(5);

    private static readonly string Configuration = new DirectoryInfo(AppContext.BaseDirectory).Name == "debug" ? "Debug" : "Release";

    /// <summary>A directory with finished archives, to test instead of quick ones from this build.</summary>
    private static readonly string? Finished = Environment.GetEnvironmentVariable("BARNABAS_ARCHIVES") is { Length: > 0 } path ? Path.GetFullPath(path) : null;

    private readonly TemporaryDirectory _scratch = new();
    private Task? _prepared;
    private Task<string>? _installed;
    private BrokerProcess? _broker;

    public string Rid => rid;

    public string Scratch => _scratch.Path;

    /// <summary>The command line that runs one of the platform's programs.</summary>
    public abstract string[] Command(string program);

    public Task<ToolResult> RunAsync(string program, string[] arguments, string? input = null, TimeSpan? bound = null)
    {
        string[] command = [.. Command(program), .. arguments];
        return Tool.RunAsync(command[0], command[1..], input, bound: bound ?? Bound);
    }

    /// <summary>The directory of the unpacked archive.</summary>
    public Task<string> InstallAsync() => _installed ??= UnpackAsync();

    public async Task<string> ExecutableAsync() => ProgramIn(Path.Combine(await InstallAsync(), "libs"), "barnabas");

    /// <summary>The shared broker, running.</summary>
    public async Task<BrokerProcess> BrokerAsync()
    {
        _broker ??= new(BrokerKind.Barnabas, null, Settings()) { Command = Command(await ExecutableAsync()) };
        if (!_broker.IsAlive)
        {
            await _broker.StartAsync();
        }

        return _broker;
    }

    /// <summary>Publishes a project of <c>tests/</c> for the platform, and returns the path of its program.</summary>
    public async Task<string> PublishAsync(string project, string output)
    {
        await (_prepared ??= PrepareAsync());
        await PackagingAsync("publish.sh", Path.Combine(Repository.Root, "tests", project), rid, Configuration, output);
        return ProgramIn(output, project);
    }

    public async ValueTask DisposeAsync()
    {
        if (_broker is not null)
        {
            await _broker.DisposeAsync();
        }

        await StopAsync();
        _scratch.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Emulation is too slow for every change, but the archives of a release are always tested.</summary>
    protected static void RequireStormOrFinishedArchives() => Storm.Require(when: Finished is null);

    /// <summary>Skips the test if this machine cannot run the platform's programs.</summary>
    protected abstract Task PrepareAsync();

    protected virtual Task StopAsync() => Task.CompletedTask;

    protected virtual (string Key, string Value)[] Settings() =>
        [("offsets.topic.num.partitions", "1"), ("transaction.state.log.num.partitions", "1"), ("log.segment.delete.delay.ms", "0")];

    private static async Task PackagingAsync(string script, params string[] arguments)
    {
        // No process of the build outlives it.
        var environment = new Dictionary<string, string> { ["MSBUILDDISABLENODEREUSE"] = "1" };
        (await Tool.RunAsync(Path.Combine(Repository.Root, "packaging", script), arguments, environment: environment, bound: Bound)).Succeeded();
    }

    private string ProgramIn(string directory, string name) => Path.Combine(directory, rid.StartsWith("win-", StringComparison.Ordinal) ? $"{name}.exe" : name);

    private async Task<string> UnpackAsync()
    {
        await (_prepared ??= PrepareAsync());
        string archives = Finished ?? Path.Combine(Scratch, "archives");
        if (Finished is null)
        {
            await PackagingAsync("archive.sh", "--no-build", "--quick", "--configuration", Configuration, "--output", archives, rid);
        }

        // With a space, as in "Program Files".
        string target = Directory.CreateDirectory(Path.Combine(Scratch, "unpacked here")).FullName;
        string archive = Assert.Single(Directory.GetFiles(archives, $"barnabas-*-{rid}.*"));
        if (archive.EndsWith(".zip", StringComparison.Ordinal))
        {
            await ZipFile.ExtractToDirectoryAsync(archive, target);
        }
        else
        {
            (await Tool.RunAsync("tar", ["-xzf", archive, "-C", target], bound: Bound)).Succeeded();
        }

        string home = Assert.Single(Directory.GetFileSystemEntries(target));
        Assert.StartsWith($"{Path.GetFileName(home)}.", Path.GetFileName(archive));
        return home;
    }
}
