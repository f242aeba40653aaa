namespace Barnabas.Tests;

/// <summary>The long run of the suite, which BARNABAS_STORM=1 asks for: more seeds, more kills, and the variants that take minutes.</summary>
internal static class Storm
{
    public static bool IsOn { get; } = Environment.GetEnvironmentVariable("BARNABAS_STORM") == "1";

    /// <summary>Skips the test in an ordinary run.</summary>
    public static void Require(bool when = true) => Assert.SkipWhen(when && !IsOn, "Runs with BARNABAS_STORM=1.");
}
