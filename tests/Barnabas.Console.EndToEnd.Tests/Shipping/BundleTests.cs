using System.Diagnostics;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;

namespace Barnabas.WebConsole.EndToEnd.Tests.Shipping;

public sealed class BundleTests
{
    private static readonly string Committed = Machine.InCheckout("src/Barnabas.Console/Bundle");

    [Fact]
    public async Task The_committed_bundle_is_what_the_sources_build()
    {
        await InstallAsync();
        string rebuilt = Machine.InCheckout("artifacts/console-bundle");
        await NpmAsync("run", "build", "--", rebuilt);
        Assert.True(Contents(Committed).SequenceEqual(Contents(rebuilt)), "The bundle is out of date: run `npm run build` in web/.");
    }

    [Fact]
    public async Task The_unit_tests_of_the_web_app_pass()
    {
        await InstallAsync();
        await NpmAsync("test");
    }

    private static async Task InstallAsync()
    {
        Assert.SkipWhen(Machine.Find("npm") is null, "npm is not installed");
        if (File.GetLastWriteTimeUtc(Machine.InCheckout("web/node_modules/.package-lock.json")) < File.GetLastWriteTimeUtc(Machine.InCheckout("web/package-lock.json")))
        {
            await NpmAsync("ci", "--ignore-scripts", "--no-audit");
        }
    }

    private static IEnumerable<string> Contents(string directory) => Directory.GetFiles(directory).Order().Select(file => File.ReadAllText(file).ReplaceLineEndings());

    private static async Task NpmAsync(params string[] arguments)
    {
        using var npm = Process.Start(new ProcessStartInfo("npm", arguments) { WorkingDirectory = Machine.InCheckout("web"), RedirectStandardOutput = true, RedirectStandardError = true })!;
        string[] output = await Task.WhenAll(npm.StandardOutput.ReadToEndAsync(), npm.StandardError.ReadToEndAsync());
        await npm.WaitForExitAsync();
        Assert.True(npm.ExitCode == 0, string.Concat(output));
    }
}
