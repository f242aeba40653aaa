using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.ShareRecords;

namespace Barnabas.Coordination.Tests.ShareState;

public sealed class ShareStateSweepTests
{
    private const int IntervalMs = ShareStateBench.IntervalMs;

    private static readonly SharePartitionKey Jobs = ShareStateBench.KeyOf(), Mail = ShareStateBench.KeyOf("mail");

    private readonly ShareStateBench _bench = new();

    [Fact]
    public void An_idle_partition_gets_one_cold_snapshot_so_that_the_log_can_be_pruned()
    {
        _bench.Initialize(Mail);
        _bench.Initialize(Jobs);
        _bench.Write(Jobs, 5);
        _bench.TakeRecords();

        _bench.Advance(10 * IntervalMs);

        Assert.All(_bench.TakeRecords(), static record => Assert.Equal(1, Assert.IsType<ShareSnapshotValue>(record.Value).SnapshotEpoch));
        Assert.Equal((5, 3), (_bench.Log.Count, _bench.Pruned[^1]));
    }

    [Fact]
    public void Nothing_is_pruned_before_its_replacement_is_committed()
    {
        _bench.Initialize(Jobs);
        _bench.Write(Jobs, 5);
        _bench.HoldsCommits = true;
        _bench.Advance(4 * IntervalMs);
        Assert.Equal(3, _bench.Log.Count);

        _bench.Unload();

        Assert.Empty(_bench.Pruned);
    }

    [Fact]
    public void Nothing_is_pruned_until_its_replacement_is_an_interval_old()
    {
        _bench.Initialize(Jobs);
        _bench.Advance(IntervalMs - 1);
        _bench.Initialize(Jobs, stateEpoch: 2);

        _bench.Advance(IntervalMs);
        Assert.Empty(_bench.Pruned);

        _bench.Advance(1);
        Assert.Equal([1], _bench.Pruned);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_long_log_is_pruned_early_unless_the_intervals_are_set(bool prunesEarly)
    {
        var bench = new ShareStateBench(new ShareStateSettings { PrunesEarly = prunesEarly });
        bench.Initialize(Mail);
        bench.Write(Mail, 5);
        bench.Initialize(Jobs);
        for (int offset = 0; offset < ShareStateSweep.MinPrunedRecords; offset++)
        {
            bench.Write(Jobs, offset);
        }

        int written = bench.Log.Count;
        bench.Advance(0);
        bench.Advance(ShareStateSweep.EarlyPruneDelayMs - 1);
        Assert.Empty(bench.Pruned);

        bench.Advance(1);
        Assert.Equal(prunesEarly ? [written] : [], bench.Pruned);
        var successor = new ShareStateBench();
        bench.Log.Skip((int)bench.Pruned.LastOrDefault()).ToList().ForEach(record => successor.ReplayFromLog(record));
        Assert.Equal((5, ShareStateSweep.MinPrunedRecords - 1), (successor.Read(Mail).StartOffset, successor.Read(Jobs).StartOffset));
    }

    [Fact]
    public void The_pruned_log_always_gives_the_same_state()
    {
        Random random = new(3);
        ShareStateBench bench = new(new() { UpdatesPerSnapshot = 3 });
        SharePartitionKey[] keys = [.. Enumerable.Range(0, 4).Select(static partition => ShareStateBench.KeyOf("jobs", partition))];
        for (int step = 1; step <= 200; step++)
        {
            var key = keys[random.Next(keys.Length)];
            _ = random.Next(8) switch
            {
                0 => bench.Initialize(key, step, random.Next(step)),
                1 => bench.Do(new ShareStateOperation.Delete(key)).Error,
                2 => bench.Read(key, step).Error,
                _ => bench.Write(key, step / 2, step, step),
            };
            bench.Advance(random.Next(IntervalMs / 4));

            Assert.Equal(StateFrom(0), StateFrom(bench.Pruned.LastOrDefault()));
        }

        Assert.InRange(bench.Pruned[^1], bench.Log.Count - 45, bench.Log.Count);

        List<string> StateFrom(long offset)
        {
            ShareStateBench successor = new();
            bench.Log.Skip((int)offset).ToList().ForEach(record => successor.ReplayFromLog(record));
            return [.. keys.Select(key => $"{successor.Summarize(key)} {string.Join(' ', successor.Read(key, int.MaxValue).Batches)}")];
        }
    }

    [Fact]
    public void A_deleted_topic_loses_its_state_in_batches_that_fit()
    {
        _bench.Initialize(Mail);
        for (int partition = 0; partition < 100; partition++)
        {
            _bench.Initialize(ShareStateBench.KeyOf("jobs", partition));
        }

        _bench.TakeRecords();
        _bench.MaxBatchBytes = 1000;

        _bench.ChangeTopics(static topics => topics.Without("jobs"));
        _bench.Advance(0);

        var records = _bench.TakeRecords();
        Assert.Equal(100, records.Count);
        Assert.All(records, static record => Assert.Equal((true, Jobs.TopicId), (record.IsTombstone, ((ShareSnapshotKey)record.Key).TopicId)));
    }

    [Fact]
    public void A_topic_that_was_deleted_without_a_coordinator_loses_its_state_even_after_a_failed_append()
    {
        _bench.Initialize(Jobs);
        _bench.ChangeTopicsUnnoticed(static topics => topics.Without("jobs"));
        _bench.Restart();
        _bench.FailNextAppend(ErrorCode.CoordinatorNotAvailable);

        _bench.Advance(4 * IntervalMs);

        Assert.True(_bench.Log[^1].IsTombstone);
        Assert.Equal(2, _bench.Pruned[^1]);
    }
}
