namespace Barnabas.Platforms.Tests.Systems;

/// <summary>Windows on x64, as far as Wine imitates it. Each instance has a prefix of its own, which is Wine's idea of a machine.</summary>
public sealed class Wine() : Platform("win-x64")
{
    private bool _isBooted;

    /// <summary>Without a display, and in a directory of drive Z:, so that a path of this machine is also valid there.</summary>
    private string[] Environment =>
        ["env", "--unset=DISPLAY", $"--chdir={Scratch}", $"HOME={Scratch}", $"WINEPREFIX={Path.Combine(Scratch, "prefix")}", "WINEDEBUG=-all"];

    /// <summary>A path of this machine as Windows spells it.</summary>
    public static string PathOf(string path) => $"Z:{path.Replace('/', '\\')}";

    public override string[] Command(string program) => [.. Environment, "wine", program];

    /// <summary>Runs a program that leaves a process behind. Wine passes Linux's standard error on to every process, so a pipe would never close.</summary>
    public Task DetachAsync(string[] command) => ShellAsync("wine \"$@\" >detached.log 2>&1 || { cat detached.log; exit 1; }", command);

    protected override async Task PrepareAsync()
    {
        RequireStormOrFinishedArchives();
        Assert.SkipUnless(Tool.OnPath("wine") && Tool.OnPath("zip"), "Wine or zip is not installed (Debian: wine, wine64, zip).");
        Directory.CreateDirectory(Path.Combine(Scratch, "prefix"));
        _isBooted = true;
        // Wine's services inherit the output of the program that starts them, so they start here, into a file, and stay for ten minutes after the last
        // program. The overrides keep Wine from downloading Mono and Gecko; later, .NET needs mscoree to load assemblies.
        await ShellAsync("""
            (wineserver -p600 && WINEDLLOVERRIDES='mscoree=;mshtml=;winemenubuilder.exe=' wine wineboot --init && wine winecfg -v win10) >boot.log 2>&1 ||
                { cat boot.log; exit 1; }
            """);
    }

    /// <summary>Stops the processes of this prefix, and no others.</summary>
    protected override Task StopAsync() => _isBooted ? ShellAsync("wineserver --kill; wineserver --wait") : Task.CompletedTask;

    private async Task ShellAsync(string script, params string[] arguments) =>
        (await Tool.RunAsync(Environment[0], [.. Environment[1..], "sh", "-c", script, "sh", .. arguments], bound: Bound)).Succeeded();
}
