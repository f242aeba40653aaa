using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Loader;
using Barnabas.Broker.Lifecycle;

namespace Barnabas.WebConsole.Serving;

/// <summary>Loads ASP.NET Core on demand. An executable that declared it as a framework would not start without it, even with the HTTP port closed.</summary>
internal static class WebFramework
{
    /// <summary>Must be called before any method that mentions a type of ASP.NET Core.</summary>
    /// <param name="user">What needs it, for the message.</param>
    /// <param name="alternative">What to do instead of installing it.</param>
    /// <exception cref="BrokerStartException">It is not installed.</exception>
    public static void Require(string user = HttpAddress.Key, string alternative = "remove the key")
    {
        // A native executable has it compiled in.
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            Find(user, alternative);
        }
    }

    private static void Find(string user, string alternative)
    {
        string runtimeDirectory = RuntimeEnvironment.GetRuntimeDirectory();
        if (File.Exists(Path.Combine(runtimeDirectory, "Microsoft.AspNetCore.dll")))
        {
            // A self-contained build has both frameworks in one directory, and the runtime finds them itself.
            return;
        }

        var runtime = Environment.Version;
        var versions = new DirectoryInfo(Path.Combine(runtimeDirectory, "..", "..", "Microsoft.AspNetCore.App"));
        var newest = (versions.Exists ? versions.GetDirectories($"{runtime.Major}.{runtime.Minor}.*") : [])
            .MaxBy(static directory => Version.TryParse(directory.Name, out var version) ? version : null)
            ?? throw new BrokerStartException(
                $"{user} needs the ASP.NET Core runtime, which is not in {versions.FullName}. " +
                $"Install aspnetcore-runtime-{runtime.ToString(2)}, or {alternative}.");
        AssemblyLoadContext.Default.Resolving += (context, name) =>
            Path.Combine(newest.FullName, $"{name.Name}.dll") is var path && File.Exists(path) ? context.LoadFromAssemblyPath(path) : null;
    }
}
