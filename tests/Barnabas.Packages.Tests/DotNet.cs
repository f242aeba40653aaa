using System.Diagnostics;

namespace Barnabas.Packages.Tests;

/// <summary>Runs programs, and <c>dotnet</c> as a user would who knows nothing of the repository.</summary>
internal static class DotNet
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(5);

    public static Task<string> RunAsync(string directory, params string[] arguments) => RunAsync("dotnet", directory, arguments);

    /// <summary>Gives what it has printed.</summary>
    /// <exception cref="InvalidOperationException">It ended with another code than 0; the message has what it has printed.</exception>
    public static async Task<string> RunAsync(string file, string directory, string[] arguments, Dictionary<string, string?>? environment = null)
    {
        var start = new ProcessStartInfo(file, arguments) { WorkingDirectory = directory, RedirectStandardOutput = true, RedirectStandardError = true };
        // Only the compiler's server outlives the build. Starting a compiler for each would cost several seconds.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["UseSharedCompilation"] = "true";
        start.Environment["DOTNET_NOLOGO"] = "1";
        start.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        // A cache of its own: the user's would keep these packages for good.
        start.Environment["NUGET_PACKAGES"] = Path.Combine(directory, "unpacked");
        foreach (var (name, value) in environment ?? [])
        {
            start.Environment[name] = value;
        }

        using var process = Process.Start(start)!;
        using var bound = new CancellationTokenSource(Bound);
        var output = process.StandardOutput.ReadToEndAsync(bound.Token);
        var errors = process.StandardError.ReadToEndAsync(bound.Token);
        try
        {
            await process.WaitForExitAsync(bound.Token);
            string printed = await output;
            return process.ExitCode == 0 ? printed
                : throw new InvalidOperationException($"{file} {string.Join(' ', arguments)} ended with code {process.ExitCode}: {printed}{await errors}");
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }
}
