using Barnabas.Client.Producing;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing.Sending;

/// <summary>The default batching, next to a producer that always lingers and one whose awaited records never do.</summary>
public sealed class LingerSimulationTests
{
    private static readonly ProducerOptions Adaptive = new();
    private static readonly ProducerOptions Always = new() { LingerMs = 5 };
    private static readonly ProducerOptions Never = new() { Time = new ManualTime() };

    private static IEnumerable<int> Seeds => Enumerable.Range(0, Tier.Choose(1, 3, 3));

    [Theory]
    [InlineData(400, 6)]
    [InlineData(1000, 6)]
    [InlineData(5000, 6)]
    [InlineData(4000, 1)]
    [Slow]
    public void Independent_sends_cost_about_as_much_as_with_a_linger_time(int perSecond, int partitions)
    {
        foreach (int seed in Seeds)
        {
            var adaptive = new TrafficSimulation(Adaptive, seed, partitions).AddStream(perSecond);
            adaptive.Run(2000);

            // Chance decides how long a measurement takes, so the time covers several trials.
            double ms = 1000.0 * 80_000 / perSecond;
            var costs = adaptive.Run(ms);

            var always = new TrafficSimulation(Always, seed, partitions).AddStream(perSecond).Run(ms);
            Assert.InRange(costs.StoredBytesPerRecord / always.StoredBytesPerRecord, 0.95, 1.05);
            Assert.InRange((double)costs.Requests / always.Requests, 0, partitions == 1 ? 1.3 : 1);
        }
    }

    [Fact]
    public void Evenly_paced_sends_share_requests()
    {
        var costs = new TrafficSimulation(Adaptive, partitions: 1).AddStream(static () => 1.0).Run(5000);

        Assert.InRange(costs.Requests, 5000 / 6, 5000 / 5);
    }

    [Fact]
    public void Sparse_sends_never_linger() => Assert.Equal(0, new TrafficSimulation(Adaptive).AddStream(100).Run(30_000).Lingered);

    [Fact]
    public void Sends_on_the_clock_of_a_test_never_linger() => Assert.Equal(0, new TrafficSimulation(Never).AddStream(2000).Run(1000).Lingered);

    [Theory]
    [InlineData(1, 0.02, 0.1)]
    [InlineData(1, 0.02, 3)]
    [InlineData(1, 2, 0.1)]
    [InlineData(4, 1, 0.5)]
    [InlineData(64, 0.02, 1)]
    [InlineData(30, 3, 0.1)]
    [Slow]
    public void Callers_that_wait_for_their_sends_keep_their_rate(int callers, double workMs, double roundTripMs)
    {
        foreach (int seed in Seeds)
        {
            int RecordsWith(ProducerOptions options) =>
                new TrafficSimulation(options, seed) { RoundTripMs = roundTripMs }.AddCallers(callers, workMs).Run(3000).Records;

            Assert.InRange((double)RecordsWith(Adaptive) / RecordsWith(Never), 0.95, 1.1);
        }
    }

    /// <summary>Within one linger, these callers look like independent ones.</summary>
    [Theory]
    [InlineData(30, 10, 20_000)]
    [InlineData(30, 20, 80_000)]
    [Slow]
    public void Callers_that_work_for_longer_than_a_linger_keep_their_rate(int callers, double workMs, int ms)
    {
        foreach (int seed in Seeds)
        {
            int RecordsWith(ProducerOptions options) => new TrafficSimulation(options, seed).AddCallers(callers, workMs).Run(ms).Records;

            Assert.InRange((double)RecordsWith(Adaptive) / RecordsWith(Never), 0.95, 1.02);
        }
    }

    [Fact]
    public void Loop_of_awaited_sends_lingers_ever_more_rarely()
    {
        var simulation = new TrafficSimulation(Adaptive) { RoundTripMs = 0.5 }.AddCallers(1);

        Assert.InRange(simulation.Run(10_000).Lingered, 1, 8);
        Assert.InRange(simulation.Run(10_000).Lingered, 0, 2);
    }

    [Fact]
    public void Lone_send_after_a_stream_leaves_at_once()
    {
        var simulation = new TrafficSimulation(Adaptive).AddStream(2000, forMs: 1000);
        Assert.InRange(simulation.Run(1100).Lingered, 1000, 2100);

        var costs = simulation.AddStream(static () => 10, forMs: 15).Run(100);

        Assert.Equal((1, 0), (costs.Records, costs.Lingered));
    }

    [Theory]
    [InlineData(1, 1000)]
    [InlineData(64, double.MaxValue)]
    public void Callers_that_follow_or_join_a_stream_soon_have_their_rate(int callers, double streamMs)
    {
        int RecordsWith(ProducerOptions options)
        {
            var simulation = new TrafficSimulation(options) { RoundTripMs = 0.5 }.AddStream(3000, streamMs);
            simulation.Run(1000);
            simulation.AddCallers(callers).Run(200);
            return simulation.Run(500).Records;
        }

        Assert.InRange((double)RecordsWith(Adaptive) / RecordsWith(Never), 0.9, 1.1);
    }

    [Theory]
    [InlineData(false, 1, 1)]
    [InlineData(false, 2, 2)]
    [InlineData(true, 1, 2)]
    public void Request_takes_along_batches_that_are_late_in_their_default_linger(bool isLingerSet, int laterMs, int requests)
    {
        var simulation = new TrafficSimulation(isLingerSet ? Always : Adaptive);
        simulation.Send(0, partition: 0);
        simulation.Send(laterMs, partition: 1);

        var costs = simulation.Run(20);

        Assert.Equal((2, requests), (costs.Records, costs.Requests));
    }

    [Fact]
    public void Batches_grow_neither_under_a_quota_nor_in_the_burst_that_follows_a_throttle_time()
    {
        var simulation = new TrafficSimulation(Adaptive, partitions: 1) { ThrottleMs = 100 };

        Assert.InRange(LargestBatchBytes(records: 3000, ms: 1000), 10_000, Adaptive.EffectiveBatchSize);
        simulation.ThrottleMs = 0;
        Assert.InRange(LargestBatchBytes(records: 0, ms: 1000), 10_000, Adaptive.EffectiveBatchSize);
        Assert.InRange(LargestBatchBytes(records: 3000, ms: 1000), 10 * Adaptive.EffectiveBatchSize, int.MaxValue);

        int LargestBatchBytes(int records, int ms)
        {
            for (int i = 0; i < records; i++)
            {
                simulation.Send(0, partition: 0, bytes: 1000);
            }

            return simulation.Run(ms).LargestBatchBytes;
        }
    }
}
