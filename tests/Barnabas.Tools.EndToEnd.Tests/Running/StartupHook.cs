/// <summary>
/// The runtime calls it in a process whose environment names this assembly in DOTNET_STARTUP_HOOKS, and finds it by its name, without a namespace: at the end
/// of the process it writes down the assemblies that were loaded.
/// </summary>
#pragma warning disable CA1050
internal static class StartupHook
#pragma warning restore CA1050
{
    /// <summary>The environment variable with the file that they are written to.</summary>
    public const string File = "BARNABAS_TESTS_LOADED_ASSEMBLIES";

    /// <summary>The environment variable that instead makes the process's first output throw.</summary>
    public const string Crash = "BARNABAS_TESTS_CRASH";

    public static void Initialize()
    {
        if (Environment.GetEnvironmentVariable(Crash) is not null)
        {
            CloseOutput();
            return;
        }

        AppDomain.CurrentDomain.ProcessExit += static (_, _) =>
            System.IO.File.WriteAllLines(Environment.GetEnvironmentVariable(File)!, AppDomain.CurrentDomain.GetAssemblies().Select(static assembly => assembly.GetName().Name!));
    }

    private static void CloseOutput()
    {
        using var closed = new StringWriter();
        Console.SetOut(closed);
    }
}
