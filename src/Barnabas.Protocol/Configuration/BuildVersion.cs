using System.Reflection;

namespace Barnabas.Protocol.Configuration;

/// <summary>The version that <c>--version</c> and the logs show, which is that of the package or archive (docs/decisions/0007-packages.md).</summary>
internal static class BuildVersion
{
    /// <summary>The executable stores it in its runtime configuration, so that a new version does not recompile the libraries.</summary>
    public static string Current { get; } = AppContext.GetData("Barnabas.Version") as string ?? OfThisAssembly();

    /// <summary>Without the commit, because brokers reject a "+" in a client's version.</summary>
    private static string OfThisAssembly() =>
        typeof(BuildVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "unknown";
}
