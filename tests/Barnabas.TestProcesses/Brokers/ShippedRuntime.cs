namespace Barnabas.Tests.Processes;

/// <summary>
/// Runs a broker with the runtime settings of Barnabas.Cli.csproj, as users do. <c>test.sh</c> exports variables that
/// override those settings in every other process.
/// </summary>
public static class ShippedRuntime
{
    /// <summary>For <see cref="BrokerProcess.Command"/>.</summary>
    public static string[] Command() =>
    [
        "env",
        .. Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(IsOverride).Select(static name => $"--unset={name}"),
        $"DOTNET_STARTUP_HOOKS={typeof(StartupHook).Assembly.Location}",
        BrokerProcess.Executable(),
    ];

    /// <summary>Checks the environment of a running broker, and what its collector has reported to <see cref="StartupHook"/>.</summary>
    public static void AssertInEffect(BrokerProcess broker)
    {
        var variables = File.ReadAllText($"/proc/{broker.Pid}/environ").Split('\0').Select(static entry => entry.Split('=')[0]);
        Assert.Equal(["DOTNET_STARTUP_HOOKS"], variables.Where(IsOverride));

        // The native executable loads no hooks.
        if (BrokerProcess.OtherExecutable is null)
        {
            Assert.Equal(
                [$"{StartupHook.Prefix}server False, latency mode Interactive, youngest generation up to {8 << 20} bytes"],
                broker.Log.Split('\n').Where(static line => line.StartsWith(StartupHook.Prefix, StringComparison.Ordinal)).Distinct());
        }
    }

    /// <summary>The executable needs <c>DOTNET_ROOT</c> to find a runtime outside the usual places.</summary>
    private static bool IsOverride(string variable) =>
        variable.Split('_') is ["DOTNET" or "COMPlus", not "ROOT", ..];
}
