using System.Text.Json;

namespace Barnabas.ClientComparison;

/// <summary>The value of the records: about 250 bytes as JSON.</summary>
internal sealed record Parcel(Guid Id, string City, int Grams, decimal Postage, List<Parcel.Scan> Scans)
{
    /// <summary>The values of one cycle take 4 MB, so no batch holds one of them twice.</summary>
    private const int Count = 16_384;

    private static readonly string[] Cities = ["Lisbon", "Tampere", "Gdansk", "Leeds", "Bologna", "Ghent", "Brno", "Nantes"];

    /// <summary>Returns keys and values that all differ, and are the same in every process.</summary>
    public static (string Key, string Value)[] Records()
    {
        var random = new Random(1);
        return [.. Enumerable.Range(0, Count).Select(_ => ($"sender-{random.Next()}", JsonSerializer.Serialize(Make(random))))];
    }

    private static Parcel Make(Random random)
    {
        byte[] id = new byte[16];
        random.NextBytes(id);
        List<Scan> scans = [];
        for (int left = random.Next(1, 6); left > 0; left--)
        {
            scans.Add(new Scan($"{Cities[random.Next(Cities.Length)]}-{random.Next(100)}", random.NextInt64(1L << 40, 1L << 41)));
        }

        return new Parcel(new Guid(id), Cities[random.Next(Cities.Length)], random.Next(30_000), random.Next(5000) / 100m, scans);
    }

    internal sealed record Scan(string Depot, long TimeMs);
}
