namespace Barnabas.Cli.Processes;

/// <summary>
/// Ends a container's process 1 after an unhandled exception. The runtime ends a process with SIGABRT, which Linux does not
/// deliver to process 1. The process then dies of a misleading SIGSEGV, or hangs where no restart policy acts. Stateless.
/// </summary>
internal static class ProcessOne
{
    /// <summary>The code that any other process has after SIGABRT.</summary>
    private const int Aborted = 134;

    public static void ExitOnUnhandledException()
    {
        if (Environment.ProcessId != 1 || WantsCrashDump("DOTNET") || WantsCrashDump("COMPlus"))
        {
            return;
        }

        AppDomain.CurrentDomain.UnhandledException += static (_, crash) =>
        {
            try
            {
                Console.Error.WriteLine($"Unhandled exception. {crash.ExceptionObject}");
            }
            finally
            {
                Posix.ExitAtOnce(Aborted);
            }
        };
    }

    /// <summary>The runtime writes the dump only if it ends the process itself.</summary>
    private static bool WantsCrashDump(string prefix) => Environment.GetEnvironmentVariable($"{prefix}_DbgEnableMiniDump") is "1";
}
