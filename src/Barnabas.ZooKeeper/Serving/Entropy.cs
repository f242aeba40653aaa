using System.Security.Cryptography;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>Generates ids and passwords from the system's random source, or from a simulation's seed. Thread-safe.</summary>
internal sealed class Entropy(Random? seed, TimeProvider time)
{
    // Mix in the time, so that a simulated server that restarts with the same seed does not repeat its ids.
    private readonly Random? _simulated = seed is null ? null : new(seed.Next() ^ time.GetUtcNow().UtcTicks.GetHashCode());

    public byte[] Bytes(int count)
    {
        if (_simulated is null)
        {
            return RandomNumberGenerator.GetBytes(count);
        }

        lock (_simulated)
        {
            byte[] bytes = new byte[count];
            _simulated.NextBytes(bytes);
            return bytes;
        }
    }

    /// <summary>A positive number.</summary>
    public long Id() => Math.Max(BitConverter.ToInt64(Bytes(sizeof(long))) & long.MaxValue, 1);

    public Random NewRandom() => new((int)Id());
}
