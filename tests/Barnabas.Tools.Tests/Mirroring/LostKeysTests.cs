using Barnabas.Client;
using Barnabas.Protocol.Copying;
using Barnabas.Simulation.Mirrors;

namespace Barnabas.Tools.Tests.Mirroring;

/// <summary>
/// A compacted source loses records that have already replaced older ones. These scripts run the real commands on the
/// simulation's clusters, because an embedded broker cannot be made to compact and lose a record at a chosen moment.
/// </summary>
public sealed class LostKeysTests
{
    private const string Status = "status --max-age-seconds 60";

    [Fact]
    public void A_new_run_compares_the_keys_if_the_leaders_epoch_has_changed() => Play(static async stage =>
    {
        await stage.StopAsync();
        stage.LoseKeys().Epoch++;
        await stage.StartAsync();
        Assert.False(await stage.PassesAsync(Status));
        Assert.True(stage.IsHeld);
    });

    [Fact]
    public void A_run_compares_the_keys_if_it_has_not_watched_a_source_that_has_restarted() => Play(static async stage =>
    {
        stage.Source.IsDown = true;
        await stage.WaitAsync(seconds: 70);
        stage.Source.Starts[stage.LoseKeys().Leader]++;
        stage.Source.IsDown = false;
        await stage.WaitAsync(seconds: 30);
        Assert.False(await stage.PassesAsync(Status));
        Assert.True(stage.IsHeld);
    });

    [Fact]
    public void The_keys_are_compared_if_the_source_ends_below_an_end_that_was_recorded() => Play(static async stage =>
    {
        // An open transaction keeps the run from copying the records whose end it sees.
        stage.Write(key: 0, producer: 1);
        await stage.WaitAsync(seconds: 10);
        await stage.StopAsync();
        stage.CutBack(batches: 1);
        stage.Source.Starts[stage.LoseKeys().Leader]++;
        await stage.StartAsync();
        Assert.True(stage.IsHeld);
    });

    [Fact]
    public void The_keys_are_compared_if_only_the_newest_records_suggest_a_loss() => Play(static async stage =>
    {
        await stage.StopAsync();
        int epoch = stage.Log.Epoch;
        stage.Workload.CutBackAndCompact();
        stage.Log.Epoch = epoch;
        await stage.StartAsync();
        Assert.False(await stage.PassesAsync(Status));
    });

    [Fact]
    public void Nothing_is_appended_if_the_source_has_aborted_records_at_the_offsets_of_copied_ones() => Play(static async stage =>
    {
        await stage.StopAsync();
        long end = stage.Log.End;
        stage.CutBack(batches: 1);
        while (stage.Log.End < end)
        {
            stage.Write(key: 0, producer: 1);
        }

        stage.Log.EndTransaction(producer: 1, commits: false);
        stage.Write(key: 0);
        await stage.StartAsync();
        Assert.True(stage.IsHeld);
        Assert.Equal(end, stage.Progress.End);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_first_copy_is_compared_only_if_its_tombstones_may_have_another_clusters_delete_horizon(bool wasMirror) => Play(
        stage =>
        {
            Assert.Equal(wasMirror, stage.Progress.VerifiedEnd > 0);
            return Task.CompletedTask;
        },
        prepare: stage =>
        {
            stage.Log.Compact(nowMs: 0, tombstoneMs: long.MaxValue);
            if (wasMirror)
            {
                stage.Source.Topics["state"].Settings[MirrorSetting.Key] = MirrorSetting.Ended;
            }
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Finish_and_its_preview_find_a_loss_that_has_left_no_sign(bool isRunning) => Play(async stage =>
    {
        if (!isRunning)
        {
            await stage.StopAsync();
        }

        stage.Source.Starts[stage.LoseKeys().Leader]++;
        Assert.False(await stage.PassesAsync("finish"));
        Assert.False(await stage.PassesAsync("finish --execute"));
        Assert.False(await stage.PassesAsync("status"));
        Assert.True(stage.IsHeld);
    });

    [Fact]
    public void The_preview_fails_like_finish_if_copied_records_were_lost_and_their_successors_compacted() => Play(static async stage =>
    {
        await stage.StopAsync();
        stage.Workload.CutBackAndCompact();
        Assert.False(await stage.PassesAsync("finish"));
        Assert.False(await stage.PassesAsync("finish --execute"));
    });

    [Fact]
    public void A_key_differs_if_the_source_has_lost_its_tombstone_and_still_has_its_value() => Play(static async stage =>
    {
        const byte Deleted = 200, Other = 201;
        stage.Write(Deleted);
        stage.Write(Deleted, isTombstone: true);
        await stage.WaitAsync(seconds: 10);
        await stage.StopAsync();
        stage.CutBack(batches: 1);
        stage.Write(Other);
        stage.Write(Other);
        stage.Write(Other);
        stage.Log.Compact(nowMs: 0, tombstoneMs: long.MaxValue);
        Assert.False(await stage.PassesAsync("finish"));
    });

    [Fact]
    public void A_key_does_not_differ_if_compaction_overtakes_the_comparison() => Play(static async stage =>
    {
        const byte Deleted = 200;
        long value = stage.Log.End;
        stage.Write(Deleted);

        // More than one fetch returns.
        stage.Workload.WriteState(batches: 60);
        stage.Write(Deleted, isTombstone: true);
        stage.Write(key: 0);
        await stage.WaitAsync(seconds: 10);
        await stage.StopAsync();
        RemoveTombstones(stage.Copy);
        int scans = stage.Log.Scans;
        stage.Log.HasRead = next =>
        {
            if (stage.Log.Scans > scans && next > value)
            {
                RemoveTombstones(stage.Log);
            }
        };

        Assert.True(await stage.PassesAsync("finish --execute"));

        static void RemoveTombstones(ModelLog log) => log.Compact(nowMs: 0, tombstoneMs: -1);
    });

    [Fact]
    public void A_comparison_that_takes_several_passes_finds_each_lost_key()
    {
        const int WithLittleMemory = 4;
        for (byte lost = 100; lost < 110; lost++)
        {
            Play(stage => LoseOneOfManyAsync(stage, lost), seed: WithLittleMemory);
        }

        static async Task LoseOneOfManyAsync(Stage stage, byte lost)
        {
            for (int write = 0; write < 20; write++)
            {
                stage.Write((byte)(100 + (write % 10)));
            }

            stage.Write(key: 0);
            await stage.WaitAsync(seconds: 10);
            await stage.StopAsync();
            stage.Log.Compact(nowMs: 0, tombstoneMs: long.MaxValue);
            Assert.True(await stage.PassesAsync("finish"));
            stage.Lose(lost);
            Assert.False(await stage.PassesAsync("finish"));
        }
    }

    [Fact]
    public void Finish_does_not_give_up_while_it_reads_only_the_copy() => Play(static async stage =>
    {
        for (int write = 0; write < 1000; write++)
        {
            stage.Write(key: 0);
        }

        await stage.WaitAsync(seconds: 120);
        await stage.StopAsync();
        stage.Log.Compact(nowMs: 0, tombstoneMs: long.MaxValue);
        stage.Destination.FetchMs = 3000;
        Assert.True(await stage.PassesAsync("finish --execute"));
    });

    [Fact]
    public void Ordinary_elections_and_restarts_cause_no_comparison_and_no_alarm() => Play(static async stage =>
    {
        int scans = stage.Log.Scans;
        for (int round = 0; round < 3; round++)
        {
            stage.Workload.WriteState(batches: 5).Epoch++;
            await RequirePassingAsync();

            stage.Source.IsDown = true;
            await stage.WaitAsync(seconds: 30);
            stage.Source.Starts[stage.Log.Leader]++;
            stage.Source.IsDown = false;
            await RequirePassingAsync();

            await stage.StopAsync();
            stage.Workload.WriteState(batches: 5);
            await stage.StartAsync();
        }

        Assert.Equal(scans, stage.Log.Scans);

        async Task RequirePassingAsync()
        {
            for (int second = 0; second < 20; second++)
            {
                Assert.True(await stage.PassesAsync(Status));
                await stage.WaitAsync(seconds: 1);
            }
        }
    });

    [Fact]
    public void An_election_that_no_run_has_watched_costs_one_comparison_and_so_does_finish() => Play(static async stage =>
    {
        int scans = stage.Log.Scans;
        await stage.StopAsync();
        stage.Log.Epoch++;
        for (int round = 0; round < 3; round++)
        {
            await stage.StartAsync();
            Assert.True(await stage.PassesAsync(Status));
            await stage.StopAsync();
        }

        Assert.Equal(scans + 1, stage.Log.Scans);
        Assert.True(await stage.PassesAsync("finish --execute"));
        Assert.Equal(scans + 2, stage.Log.Scans);
    });

    /// <summary>Plays a script that begins with a complete copy and a run that follows the source.</summary>
    private static void Play(Func<Stage, Task> script, Action<Stage>? prepare = null, int seed = 1)
    {
        var world = new World(seed, Mistake.None, TextWriter.Null);
        SynchronizationContext? context = SynchronizationContext.Current;
        try
        {
            // Without a context, every continuation runs on this thread at once.
            SynchronizationContext.SetSynchronizationContext(null);
            world.Run(PlayAsync(new Stage(new Rules(world, [], new ModelCluster("old"), new ModelCluster("new")))));
            Assert.True(world.Failure is null, world.Failure);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }

        async Task PlayAsync(Stage stage)
        {
            stage.Workload.CreateTopics();
            stage.Workload.WriteState(batches: 40);
            prepare?.Invoke(stage);
            await stage.StartAsync();
            Assert.True(await stage.PassesAsync(Status));
            await script(stage);
        }
    }

    private sealed class Stage(Rules rules)
    {
        private Command? _run;

        public Workload Workload { get; } = new(rules);

        public ModelCluster Source => rules.Source;

        public ModelCluster Destination => rules.Destination;

        public ModelLog Log => Source.Topics["state"].Logs[0];

        public ModelLog Copy => rules.Destination.Topics["state"].Logs[0];

        public MirrorProgress Progress => MirrorProgress.Parse(rules.Destination.Progress[new TopicPartition("state", 0)])!;

        public bool IsHeld => Progress.LastingHold?.Contains("the source lacks the record") == true;

        public void CutBack(int batches)
        {
            rules.IsDisturbed = true;
            Log.Truncate(batches);
        }

        /// <summary>Loses the key with the oldest value, so that the check of the newest records finds nothing.</summary>
        public ModelLog LoseKeys() => Lose(Log.Committed.GroupBy(static entry => entry.Key).Select(static key => key.Last())
            .Where(static entry => !entry.IsTombstone).MinBy(static entry => entry.Offset)!.Key);

        public ModelLog Lose(byte key)
        {
            // The last batch is never compacted.
            Write(key);
            Write(key);
            Log.Compact(rules.World.NowMs, tombstoneMs: long.MaxValue);
            CutBack(batches: 2);
            Assert.DoesNotContain(Log.Committed, entry => entry.Key == key);
            return Log;
        }

        public void Write(byte key, long producer = -1, bool isTombstone = false)
        {
            var entry = new Entry(rules.Entries.Count, Log.End, Log.Tip)
            {
                Key = key,
                IsTombstone = isTombstone,
                WrittenMs = rules.World.NowMs,
                IsCommitted = producer < 0,
            };
            rules.Entries.Add(entry);
            Log.Append([entry], producer);
        }

        public Task WaitAsync(int seconds) => rules.World.WaitAsync(seconds * 1000);

        public Task StartAsync()
        {
            _run = new Command(rules, "run", killChance: 0);
            return WaitAsync(seconds: 30);
        }

        public Task StopAsync()
        {
            _run!.Kill();
            return WaitAsync(seconds: 2);
        }

        public async Task<bool> PassesAsync(string arguments)
        {
            var command = new Command(rules, arguments, killChance: 0);
            while (command.IsRunning)
            {
                await rules.World.WaitAsync(100);
            }

            return command.ExitCode == 0;
        }
    }
}
