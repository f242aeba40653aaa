using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Protocol.Records;

/// <summary>Checks whether one of Linux's compression libraries can be used.</summary>
internal static class SystemLibrary
{
    /// <summary>Whether the library loads and is recent enough. Makes a real call, so that an application's import resolver is consulted.</summary>
    public static bool HasVersion(Func<int> version, int atLeast)
    {
        if (!LinuxPaths.AreOn)
        {
            return false;
        }

        try
        {
            return version() >= atLeast;
        }
        catch (Exception missing) when (missing is DllNotFoundException or EntryPointNotFoundException or BadImageFormatException)
        {
            // The managed library does the same work.
            return false;
        }
    }
}
