namespace Barnabas.Tests;

/// <summary>Sizes a test, such as the number of its seeds, for the command that runs it.</summary>
public static class Tier
{
    private static readonly bool IsAll = Environment.GetEnvironmentVariable("BARNABAS_ALL") == "1";

    /// <param name="quick">For <c>./test.sh</c>, <c>dotnet test</c> and an IDE.</param>
    /// <param name="all">For <c>./test.sh --all</c>.</param>
    /// <param name="storm">For <c>./test.sh --storm</c>.</param>
    public static T Choose<T>(T quick, T all, T storm) => Storm.IsOn ? storm : IsAll ? all : quick;

    /// <summary>Skips a test that is too slow for the first tier.</summary>
    public static void RequireAll() => Assert.SkipUnless(IsAll || Storm.IsOn, "Runs with ./test.sh --all.");
}
