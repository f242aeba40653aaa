namespace Barnabas.Client.Clusters;

/// <summary>Creates random generators for jitter and load balancing, where predictable numbers do no harm. Stateless.</summary>
internal static class RandomFactory
{
    /// <summary>
    /// Returns a differently seeded generator on each call. The seed comes from the process's hash codes, because loading the cryptography library for it would
    /// take milliseconds.
    /// </summary>
    public static Random New() => new(HashCode.Combine(TimeProvider.System.GetTimestamp()));
}
