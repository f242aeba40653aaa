using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Tests.Balancing;

public sealed class ExecutorTests
{
    private static readonly Goals Drain = new(Goal.Factor) { DrainedBroker = 1 };

    private readonly Executor _executor = new();

    [Theory]
    [InlineData("request")]
    [InlineData("command.17")]
    [InlineData("throttle.1000")]
    [InlineData("rate..leader.replication.throttled.rate.5")]
    [InlineData("rate.2.follower.replication.throttled.rate.5")]
    [InlineData("move.a..b-1.7.1-2.1-3.1-2.3...Heal")]
    [InlineData("move.a.0.1.1...1.2F64.Disks")]
    public void Released_journal_entries_stay_readable(string name) =>
        Assert.Equal(JournalEntry.Prefix + name, JournalEntry.Parse(JournalEntry.Prefix + name)?.Key);

    [Theory]
    [InlineData("throttle.0")]
    [InlineData("command.x")]
    [InlineData("rate..log.retention.ms.5")]
    [InlineData("move.a.0.1.1...1.2.Disks")]
    public void Other_names_are_no_entries(string name) => Assert.Null(JournalEntry.Parse(JournalEntry.Prefix + name));

    [Theory]
    [InlineData(1000, 20)]
    [InlineData(Sketch.GiB, 2)]
    public void Broker_has_few_moves_at_a_time(long bytes, int moves) =>
        Assert.Equal(moves, _executor.Decide(OnTwo(30, bytes).Snapshot(), Drain, 0).Starts.Count);

    [Fact]
    public void Lost_replicas_are_replaced_in_one_step()
    {
        ClusterSnapshot cluster = new Sketch(5) { Down = { 1, 2 } }.Add("a", 0, 1, 0, 1, 2).Snapshot();
        Round round = _executor.Decide(cluster, new Goals { Lost = [1, 2] }, 0);
        Assert.Equal([0, 3, 4], Assert.Single(round.Starts).To);
    }

    [Fact]
    public void Forgotten_rate_of_one_broker_is_named()
    {
        ClusterSnapshot cluster = OnTwo(1).Snapshot();
        var brokers = cluster.Brokers.ToDictionary();
        brokers[2] = brokers[2] with { Overrides = [Throttles.FollowerRate] };
        Round round = _executor.Decide(cluster with { Brokers = brokers }, Drain, 0);
        Assert.Contains($"{Throttles.FollowerRate} for broker 2", Assert.Single(round.Waits).Text);
    }

    [Theory]
    [InlineData(JournalEntry.Prefix + "request", false)]
    [InlineData(Throttles.LeaderRate, true)]
    public void Journal_reconfigures_no_broker(string key, bool reconfigures)
    {
        var delta = new ConfigurationsDelta(MetadataImage.Empty.Configurations);
        delta.Replay(new ConfigRecord { ResourceType = (sbyte)ConfigResourceType.Broker, ResourceName = "", Name = key, Value = "1" });
        Assert.Equal(reconfigures, delta.ReconfiguresBrokers);
    }

    [Fact]
    public void Partition_that_outruns_the_throttle_does_not_start()
    {
        Round round = _executor.Decide(OnTwo(1).Change(static p => p with { BytesPerSecond = 60 << 20 }).Snapshot(), Drain, 0);
        Assert.Empty(round.Starts);
        Assert.Contains("throttle of 128 MiB/s", Assert.Single(round.Refusals).Text);
    }

    [Theory]
    [InlineData(1, 60, "throttle of 64 MiB/s")]
    [InlineData(2, 40, "throttle of 128 MiB/s")]
    [InlineData(1, 40, null)]
    public void Moves_that_the_writes_outrun_are_reported_within_a_minute(int partitions, int mebibytes, string? refusal)
    {
        var sketch = new Sketch(3) { Capacities = { [0] = 1 } };
        Enumerable.Range(0, partitions).ToList().ForEach(index => sketch.Add("a", index, Sketch.GiB, 1));
        Assert.Equal(partitions, _executor.Decide(sketch.Snapshot(), Drain, 0).Starts.Count);

        Round[] rounds = [.. Enumerable.Range(1, 30).Select(step => Copying(sketch, 2 * step, mebibytes, 50 / partitions))];

        Assert.Empty(rounds[5].Refusals);
        Assert.Equal(refusal is null ? 0 : partitions, rounds[^1].Refusals.Count);
        Assert.All(rounds[^1].Refusals, remark => Assert.Contains(refusal!, remark.Text));
    }

    [Fact]
    public void Move_that_copies_but_never_gains_is_reported()
    {
        var sketch = new Sketch(3) { Capacities = { [0] = 1 } }.Add("a", 0, Sketch.GiB, 1);
        Assert.Single(_executor.Decide(sketch.Snapshot(), Drain, 0).Starts);
        Round[] rounds = [.. Enumerable.Range(1, 62).Select(step => Copying(sketch, 10 * step, written: 2, copied: 1))];
        Assert.Empty(rounds[50].Refusals);
        Assert.Contains("broker 2 is not catching up", Assert.Single(rounds[^1].Refusals).Text);
    }

    [Fact]
    public void Move_that_the_writes_outrun_does_not_hold_up_the_others()
    {
        var sketch = new Sketch(3) { Capacities = { [0] = 1 } };
        sketch.Add("a", 0, 3 * Sketch.GiB, 1).Add("a", 1, 2 * Sketch.GiB, 1).Add("b", 0, Sketch.GiB, 1);
        Assert.Equal(2, _executor.Decide(sketch.Snapshot(), Drain, 0).Starts.Count);
        var starts = Enumerable.Range(1, 30).SelectMany(step => Copying(sketch, 2 * step, written: 60, copied: 25).Starts);
        Assert.Equal("b", starts.FirstOrDefault()?.Partition.Topic);
    }

    [Fact]
    public void Heal_does_not_start_if_the_disk_has_filled_since_the_plan()
    {
        var sketch = new Sketch(3) { Down = { 1 }, Capacities = { [2] = 10 * Sketch.GiB } };
        Enumerable.Range(0, 3).ToList().ForEach(index => sketch.Add("a", index, Sketch.GiB, 0, 1));
        var heal = new Goals(Goal.Room) { Lost = [1] };
        _executor.Decide(sketch.Snapshot(), heal, 0).Starts.ForEach(step => sketch.Move(step.Partition, step.To));

        Round round = _executor.Decide(sketch.Add("b", 0, 6 * Sketch.GiB, 2).Snapshot(), heal, 1);

        Assert.Empty(round.Starts);
        Assert.Contains("does not fit into /data of broker 2", Assert.Single(round.Refusals).Text);
    }

    /// <summary>Other writes take the room that the copy was admitted with.</summary>
    [Theory]
    [InlineData(5, false)]
    [InlineData(6, true)]
    public void Move_is_cancelled_before_it_fills_its_disk(long otherGiB, bool isCancelled)
    {
        var sketch = new Sketch(3) { Capacities = { [0] = 1, [2] = 10 * Sketch.GiB } }.Add("a", 0, 4 * Sketch.GiB, 1);
        Assert.Single(_executor.Decide(sketch.Snapshot(), Drain, 0).Starts);
        Round round = Copying(sketch.Add("b", 0, otherGiB * Sketch.GiB, 2), seconds: 1, written: 0, copied: 0);
        Assert.Equal(isCancelled ? 1 : 0, round.Cancellations.Count);
    }

    [Fact]
    public void Lagging_replica_halves_the_rate_and_stops_optional_moves()
    {
        ClusterSnapshot cluster = OnTwo(9).Change(static p => p.Index == 0 ? p with { Isr = [0] } : p).Snapshot();
        Assert.Empty(new Executor().Decide(cluster, new Goals(), 0).Starts);
        Assert.Equal(Goals.DefaultThrottle / 2, _executor.Decide(cluster, Drain, 0).RatesToSet[0].Value);
    }

    [Fact]
    public void Foreign_rate_and_move_stay_even_when_cancelling()
    {
        ClusterSnapshot cluster = OnTwo(1).Change(static p => p with { Target = [2, 1] }).Snapshot() with
        {
            Settings = new Dictionary<string, string?> { [Throttles.LeaderRate] = "7" },
            Journal = [new RateEntry("", Throttles.LeaderRate, 5), new MoveEntry(new PartitionName("a", 0), [0, 1], [0, 2], Goal.Drain)],
        };
        Round round = _executor.Decide(cluster, new Goals { IsCancelling = true }, 0);
        Assert.Empty(round.Cancellations);
        Assert.DoesNotContain(round.RatesToSet.Concat(round.RatesToDelete), static rate => rate.Setting == Throttles.LeaderRate);
    }

    [Fact]
    public void Stalled_move_is_reported_and_one_that_somebody_cancels_is_not_repeated()
    {
        ClusterSnapshot still = OnTwo(1).Snapshot();
        ClusterSnapshot moving = OnTwo(1).Change(static p => p with { Target = [0, 2] }).Snapshot();
        MoveEntry move = Assert.Single(_executor.Decide(still, Drain, 0).Starts);
        Assert.Empty(_executor.Decide(moving, Drain, 1).Refusals);
        Assert.Contains("broker 2 is not catching up", Assert.Single(_executor.Decide(moving, Drain, 700_000).Refusals).Text);
        Assert.Equal([move], _executor.Decide(still, Drain, 720_000).Ended);
        _executor.Moves.OnCleanedUp(move);
        Assert.Contains("cancelled", Assert.Single(_executor.Decide(still, Drain, 730_000).Refusals).Text);
    }

    [Fact]
    public void Moved_partition_rests_until_a_broker_is_added()
    {
        MoveEntry move = Assert.Single(_executor.Decide(OnTwo(1).Snapshot(), Drain, 0).Starts);
        Assert.True(RestsAmong(new Sketch(3)));
        _executor.Moves.OnCleanedUp(move);
        Assert.True(RestsAmong(new Sketch(3) { Down = { 2 } }));
        Assert.True(RestsAmong(new Sketch(3)));
        Assert.False(RestsAmong(new Sketch(4)));

        bool RestsAmong(Sketch brokers)
        {
            _executor.Decide(brokers.Add("a", 0, 1000, 0, 2).Snapshot(), new Goals(), 1);
            return _executor.Moves.IsResting(move.Partition);
        }
    }

    [Fact]
    public void Unevenness_must_last_before_the_loop_acts()
    {
        ClusterSnapshot cluster = OnTwo(9).Snapshot();
        Goals goals = new Autopilot().GoalsFor(cluster, new Goals(), -1, 0);
        Assert.Empty(_executor.Decide(cluster, goals, 0).Starts);
        Assert.NotEmpty(_executor.Decide(cluster, goals, 600_000).Starts);
    }

    [Theory]
    [InlineData("a a b b", null)]
    [InlineData("a a a", "a third")]
    [InlineData("a b b c c", "rack a")]
    public void Lost_broker_is_healed_in_time_unless_too_much_is_down(string racks, string? refusal)
    {
        ClusterSnapshot cluster = new Sketch(racks.Split(' ')) { Down = { 0 } }.Add("a", 0, 1, 0, 1).Snapshot();
        var pilot = new Autopilot();
        Assert.Empty(pilot.GoalsFor(cluster, new Goals(), 100, 1000).Lost);
        Assert.Equal(refusal is null ? 1 : 0, pilot.GoalsFor(cluster, new Goals(), 100, 1100).Lost.Length);
        Assert.Contains(refusal ?? "none", pilot.Refusal?.Text ?? "none");
    }

    /// <summary>A round while topic a moves from broker 1 to 2. The rates are in MiB/s for each partition.</summary>
    private Round Copying(Sketch sketch, long seconds, long written, long copied)
    {
        ClusterSnapshot cluster = sketch.Snapshot();
        var copy = new LogSnapshot(cluster.Brokers[2].Disks[0], (seconds * copied) << 20);
        var partitions = cluster.Partitions.Values.Select(p => p.Topic.Name != "a" ? p : p with
        {
            Replicas = [2, 1],
            Target = [2],
            Logs = [.. p.Logs, copy],
            Bytes = p.Bytes + ((seconds * written) << 20),
            BytesPerSecond = written << 20,
        });
        return _executor.Decide(cluster with { Partitions = partitions.ToDictionary(static p => p.Name) }, Drain, seconds * 1000);
    }

    private static Sketch OnTwo(int partitions, long bytes = 1000) =>
        Enumerable.Range(0, partitions).Aggregate(new Sketch(3), (sketch, index) => sketch.Add("a", index, bytes, 0, 1));
}
