namespace Barnabas.Tests;

/// <summary>Proves that a simulation notices a deliberate mistake, usually with a single run.</summary>
public static class SeedSearch
{
    /// <summary>
    /// Returns a seed from 1 to <paramref name="maxSeed"/> that notices the mistake, or fails the test. A change of the
    /// product may make the known seed miss the mistake. The others are then tried, and the test's output names the new one.
    /// </summary>
    public static int Find(int knownSeed, int maxSeed, Func<int, bool> notices)
    {
        Assert.InRange(knownSeed, 1, maxSeed);
        int seed = Enumerable.Range(1, maxSeed).Prepend(knownSeed).Distinct().FirstOrDefault(notices);
        Assert.True(seed != 0, $"None of the seeds from 1 to {maxSeed} notices the mistake.");
        if (seed != knownSeed)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"Replace the known seed {knownSeed} with {seed}.");
        }

        return seed;
    }
}
