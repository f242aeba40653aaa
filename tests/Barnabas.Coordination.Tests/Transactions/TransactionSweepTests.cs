using Barnabas.Coordination.Transactions;

namespace Barnabas.Coordination.Tests.Transactions;

public sealed class TransactionSweepTests
{
    private const long HourMs = 3_600_000;

    private readonly TransactionBench _bench = new();

    [Theory]
    [InlineData(HourMs)]
    [InlineData(-HourMs)]
    public void A_step_of_the_wall_clock_does_not_move_a_timeout(long stepMs)
    {
        _bench.Add(_bench.Start(timeoutMs: 60_000), 0);
        _bench.WallClockStepMs = stepMs;

        _bench.Advance(60_000);
        Assert.Equal(TransactionStatus.Ongoing, _bench.State.Status);
        _bench.Advance(10_000);
        Assert.Equal(TransactionStatus.PrepareAbort, _bench.State.Status);
    }

    [Theory]
    [InlineData(0, 30_000)]
    [InlineData(-HourMs, 70_000)]
    public void A_new_coordinator_counts_the_time_that_has_passed_but_never_waits_longer_than_the_timeout(long stepMs, long abortedAfterMs)
    {
        _bench.Add(_bench.Start(timeoutMs: 60_000), 0);
        _bench.Advance(40_000);
        _bench.WallClockStepMs = stepMs;
        _bench.Restart();

        _bench.Advance(abortedAfterMs - 1);
        Assert.Equal(TransactionStatus.Ongoing, _bench.State.Status);
        _bench.Advance(1);
        Assert.Equal(TransactionStatus.PrepareAbort, _bench.State.Status);
    }

    [Fact]
    public void Aborts_and_tombstones_are_split_at_the_size_limit_of_the_partition()
    {
        _bench.Add(_bench.Start(), 0);
        for (int i = 0; i < 200; i++)
        {
            _bench.ReplayFromLog((_bench.State with { Id = $"other-{i}", ProducerId = 1000 + i }).ToRecord(2));
        }

        _bench.MaxBatchBytes = 1000;
        _bench.Advance(70_000);
        Assert.Equal(201, _bench.Sent.Count);

        _bench.WriteMarkers();
        _bench.Advance(8 * 24 * HourMs);
        Assert.Empty(_bench.Shard.Transactions);
    }
}
