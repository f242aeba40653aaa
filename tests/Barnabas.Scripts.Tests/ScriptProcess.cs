using System.Diagnostics;

namespace Barnabas.Scripts.Tests;

/// <summary>Starts the scripts that the tests have just written. Thread-safe.</summary>
internal static class ScriptProcess
{
    private static readonly Lock Starting = new();

    /// <summary>Between its fork and its exec, another test's child may hold a script open for writing. Linux refuses to run such a file.</summary>
    public static Process Start(ProcessStartInfo start)
    {
        // As far as a later bash can behave like that of macOS.
        start.Environment["BASH_COMPAT"] = "3.2";
        lock (Starting)
        {
            return Process.Start(start)!;
        }
    }
}
