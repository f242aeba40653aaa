using System.Diagnostics;

namespace Barnabas.Testing.Tests.Clusters;

/// <summary>What docs/develop/testing.md says about the time of a start. It depends on the machine, so it is run by name: <c>-explicit only -class '*StartTimeTests'</c>.</summary>
public sealed class StartTimeTests(ITestOutputHelper output)
{
    private const int Starts = 21;

    [Theory(Explicit = true)]
    [InlineData(1, false, 150)]
    [InlineData(1, true, 150)]
    [InlineData(3, false, 300)]
    [InlineData(3, true, 300)]
    public async Task Warm_start_is_fast(int brokers, bool inMemoryDisk, int limitMs)
    {
        var options = new KafkaClusterOptions { Brokers = brokers, InMemoryDisk = inMemoryDisk };
        TimeSpan first = await StartAsync(options);
        List<TimeSpan> warm = [];
        for (int i = 0; i < Starts; i++)
        {
            warm.Add(await StartAsync(options));
        }

        warm.Sort();
        output.WriteLine($"first {first.TotalMilliseconds:0} ms, then median {warm[Starts / 2].TotalMilliseconds:0.0} ms, longest {warm[^1].TotalMilliseconds:0.0} ms");
        Assert.True(warm[Starts / 2] < TimeSpan.FromMilliseconds(limitMs));
    }

    private static async Task<TimeSpan> StartAsync(KafkaClusterOptions options)
    {
        long start = Stopwatch.GetTimestamp();
        await using var kafka = await KafkaCluster.StartAsync(options);
        return Stopwatch.GetElapsedTime(start);
    }
}
