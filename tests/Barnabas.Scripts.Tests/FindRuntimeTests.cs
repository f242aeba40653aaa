using System.Diagnostics;

namespace Barnabas.Scripts.Tests;

/// <summary>Which installations of .NET <c>bin/find-runtime.sh</c> accepts.</summary>
public sealed class FindRuntimeTests
{
    [Theory]
    [InlineData("9.0.20", false)]
    [InlineData("10.0.12", false)]
    [InlineData("11.0.0", true)]
    [InlineData("12.0.0-preview.1", true)]
    [InlineData("20.0.0", true)]
    public async Task Runtime_must_be_11_or_later(string version, bool isAccepted)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The scripts need bash.");
        using var dotnet = new TemporaryDirectory();
        Directory.CreateDirectory(dotnet.Combine("host", "fxr"));
        Directory.CreateDirectory(dotnet.Combine("shared", "Microsoft.NETCore.App", version));
        ProcessStartInfo start = new("bash", ["-euc", """. bin/find-runtime.sh; has_runtime "$0" """, dotnet.Path])
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        using Process process = ScriptProcess.Start(start);
        CommandResult result = await ScriptedClone.FinishAsync(process);

        Assert.Equal((isAccepted ? 0 : 1, ""), (result.ExitCode, result.Errors));
    }
}
