namespace Barnabas.Tests;

/// <summary>The long run of the suite, <c>./test.sh --storm</c>: more seeds, more kills, and the variants that take minutes.</summary>
public static class Storm
{
    public static bool IsOn { get; } = Environment.GetEnvironmentVariable("BARNABAS_STORM") == "1";

    /// <summary>Skips the test in a shorter run.</summary>
    public static void Require(bool when = true) => Assert.SkipWhen(when && !IsOn, "Runs with ./test.sh --storm.");
}
