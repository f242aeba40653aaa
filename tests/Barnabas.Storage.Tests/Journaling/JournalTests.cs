using Barnabas.Protocol.Errors;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Tests.CrashStates;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Journaling;

/// <summary>Which flushes go through the journal, and what they cost. <see cref="CrashSearchTests"/> has the crashes of one log.</summary>
public sealed class JournalTests
{
    private static readonly string[] OneRound = ["Write journal", "SyncFile journal"];
    private static readonly string[] EachAlone = [.. Enumerable.Repeat("SyncFile .log", 10)];

    [Fact]
    public void One_write_and_one_sync_make_all_logs_durable()
    {
        var bench = JournalBench.Busy();

        Assert.Equal(OneRound, bench.Write(bench.Logs));

        Assert.All(bench.Logs, static log => Assert.Equal((3, 4), (log.RecoveryPoint, log.DurableEnd)));
        bench.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void A_new_leader_epoch_needs_no_sync_of_its_own()
    {
        var bench = JournalBench.Busy();
        PartitionLog log = bench.Logs[0];
        log.BeginLeaderEpoch(5);
        log.AppendAsLeader(Batch.Of(), leaderEpoch: 5);
        Task<ErrorCode> flush = log.Flusher.FlushAsync();

        Assert.Equal(OneRound, bench.Write(bench.Logs[1..]));

        Assert.Equal(ErrorCode.None, JournalBench.ResultOf(flush));
        Assert.Equal(log.Epochs.Entries, new JournalBench(bench.AfterPowerCut().State).Logs[0].Epochs.Entries);
    }

    [Fact]
    public void A_new_log_needs_its_segment_and_its_names_once()
    {
        var bench = new JournalBench();
        bench.RunBackground();

        string[] first = bench.Write(bench.Logs[..1]);

        Assert.Equal(["SyncFile .log", "SyncDirectory ", "SyncDirectory "], first.Where(IsSync));
        Assert.Equal(OneRound, bench.Write(bench.Logs[..1]));
        Assert.Equal(2, new JournalBench(bench.AfterPowerCut().State).Logs[0].LogEndOffset);
    }

    [Fact]
    public void A_flush_that_arrives_during_the_first_joins_a_round()
    {
        var bench = new JournalBench();
        bench.RunBackground();
        Task<ErrorCode>? second = null;
        bench.Disk.BeforeSync = _ => second ??= JournalBench.BeginWrite(bench.Logs[0]);

        string[] steps = bench.Write(bench.Logs[..1]);

        Assert.Equal(ErrorCode.None, JournalBench.ResultOf(second!));
        Assert.Equal(["SyncFile .log", "SyncFile journal"], steps.Where(static step => step.StartsWith("SyncFile", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("a clean stop")]
    [InlineData("a kill")]
    [InlineData("a power cut")]
    public void No_log_needs_a_sync_after(string what)
    {
        var bench = JournalBench.Busy();
        bench.Write(bench.Logs);
        if (what == "a clean stop")
        {
            bench.Manager.Shutdown(brokerEpoch: 1);
        }

        var next = new JournalBench(what == "a kill" ? bench.Disk.State : bench.AfterPowerCut().State);
        next.RunBackground();

        Assert.All(next.Logs, static log => Assert.Equal(4, log.DurableEnd));
        Assert.Equal(OneRound, next.Write(next.Logs));
        next.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void The_first_round_after_a_start_waits_for_the_files()
    {
        var bench = JournalBench.Busy();
        bench.Manager.Shutdown(brokerEpoch: 1);
        var next = new JournalBench(bench.AfterPowerCut().State);

        Assert.DoesNotContain("SyncFile .log", next.Write(next.Logs));

        Assert.True(JournalGuard.IsRaised(next.AfterPowerCut(), JournalBench.Directory));
        next.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void A_copy_of_a_partition_does_not_share_the_entries_of_its_original()
    {
        var bench = JournalBench.Busy();
        bench.Manager.Shutdown(brokerEpoch: 1);
        CrashDisk disk = bench.AfterPowerCut();
        disk.DeleteDirectory("/data/t-1");
        disk.EnsureDirectory("/data/t-1");
        Array.ForEach(disk.Files("/data/t-0"), name => disk.ReplaceFile($"/data/t-1/{name}", disk.ReadFile($"/data/t-0/{name}")));
        var next = new JournalBench(disk.State);

        next.Write(next.Logs);
        next.Write(next.Logs);

        next.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void A_partition_that_was_moved_by_hand_is_synced_before_its_first_round()
    {
        var bench = JournalBench.Busy();
        bench.Manager.Shutdown(brokerEpoch: 1);
        CrashDisk disk = bench.AfterPowerCut();
        disk.EnsureDirectory("/other/t-0");
        foreach (string name in disk.Files("/data/t-0"))
        {
            using IDiskFile copy = disk.Open($"/other/t-0/{name}", create: true);
            copy.Write(disk.ReadFile($"/data/t-0/{name}"), 0);
        }

        disk.DeleteDirectory("/data/t-0");
        disk.SyncDirectory("/data");
        var next = new JournalBench(disk.State);
        next.RunBackground();

        Assert.Contains("SyncFile .log", next.Write(next.Logs[..1]));

        Assert.Equal(OneRound, next.Write(next.Logs[..1]));
    }

    [Fact]
    public void All_callers_of_a_flush_continue_on_its_thread()
    {
        var bench = JournalBench.Busy();
        List<int> threads = [];
        Task[] callers = [.. Enumerable.Range(0, 3).Select(_ => CallAsync())];
        SynchronizationContext.SetSynchronizationContext(null);

        bench.RunFlushes();

        Assert.All(callers, static caller => Assert.True(caller.IsCompletedSuccessfully));
        Assert.Equal(Enumerable.Repeat(Environment.CurrentManagedThreadId, 3), threads);

        async Task CallAsync()
        {
            await JournalBench.BeginWrite(bench.Logs[0]).ConfigureAwait(false);
            threads.Add(Environment.CurrentManagedThreadId);
        }
    }

    [Fact]
    public void Large_writes_go_to_their_segments_between_small_ones()
    {
        var bench = JournalBench.Busy();

        Assert.Equal(OneRound, bench.Write(bench.Logs));
        Assert.Equal(EachAlone, bench.Write(bench.Logs, bytes: 2000));
        Assert.Equal(OneRound, bench.Write(bench.Logs));

        bench.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void A_flush_that_has_grown_in_the_queue_goes_to_its_segment()
    {
        var bench = JournalBench.Busy();
        Task<ErrorCode> small = JournalBench.BeginWrite(bench.Logs[0]);

        Assert.Equal(["SyncFile .log"], bench.Write(bench.Logs[..1], bytes: 2000));

        Assert.Equal(ErrorCode.None, JournalBench.ResultOf(small));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3600)]
    public void One_log_uses_the_journal_after_any_pause(int seconds)
    {
        var bench = JournalBench.Busy();
        bench.Write(bench.Logs);
        bench.Pass(TimeSpan.FromSeconds(seconds));

        Assert.Equal(OneRound, bench.Write(bench.Logs[..1]));

        bench.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void No_flush_waits_for_room_in_the_journal()
    {
        var bench = JournalBench.Busy();
        string[] before = bench.JournalFiles;
        for (int i = 0; i < 2 * JournalBench.RoundsOfFile; i++)
        {
            Assert.Equal(OneRound, bench.Write(bench.Logs));
        }

        bench.AssertPowerCutLosesNothing();
        Assert.Equal(EachAlone, bench.Write(bench.Logs));
        bench.RunBackground();

        Assert.Equal(OneRound, bench.Write(bench.Logs));
        Assert.Single(bench.JournalFiles.Except(before));
        bench.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void The_logs_of_a_full_file_are_synced_in_step_with_the_rounds_of_the_other()
    {
        var bench = JournalBench.Busy();
        string[] before = bench.JournalFiles;
        for (int i = 0; i < JournalBench.RoundsOfFile; i++)
        {
            bench.Write(bench.Logs);
        }

        List<int> synced = [];
        for (int i = 0; i < JournalBench.RoundsOfFile / 2; i++)
        {
            Assert.Equal(before, bench.JournalFiles);
            bench.Write(bench.Logs);
            bench.RunBackground();
            synced.Add(bench.Logs.Count(static log => log.RecoveryPoint > JournalBench.RoundsOfFile));
            bench.AssertPowerCutLosesNothing();
        }

        Assert.Equal([3, 5, 8, 10], synced);
        Assert.Single(bench.JournalFiles.Except(before));
    }

    [Fact]
    public void The_flushes_of_one_request_share_a_round()
    {
        var bench = JournalBench.Busy();
        using (FlushGathering.Begin())
        {
            Assert.False(JournalBench.BeginWrite(bench.Logs[0]).IsCompleted);
            Assert.False(bench.RunOneFlush());
        }

        Assert.True(bench.RunOneFlush());
        Assert.Equal(bench.Logs[0].LogEndOffset, bench.Logs[0].DurableEnd);
    }

    [Fact]
    public void A_request_that_hangs_on_another_disk_does_not_hold_up_its_flushes()
    {
        var bench = JournalBench.Busy();
        using var hanging = FlushGathering.Begin();
        Task<ErrorCode> flush = JournalBench.BeginWrite(bench.Logs[0]);

        bench.RunBackground();
        bench.RunFlushes();

        Assert.Equal(ErrorCode.None, JournalBench.ResultOf(flush));
    }

    [Fact]
    public void A_round_does_not_vouch_for_records_that_replace_its_own()
    {
        var bench = JournalBench.Busy();
        PartitionLog log = bench.Logs[0];
        bench.Disk.OnStep = () =>
        {
            if (bench.Disk.Steps[^1].Kind == StepKind.SyncFile)
            {
                bench.Disk.OnStep = null;
                log.TruncateTo(3);
                log.AppendAsLeader(Batch.Of(prefix: "other"), leaderEpoch: 1);
            }
        };

        bench.Write(bench.Logs);

        Assert.Equal(1, log.Epochs.LatestEpoch);
        bench.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void A_failed_sync_takes_the_directory_offline_and_keeps_the_journal()
    {
        var bench = JournalBench.Busy();
        bench.Write(bench.Logs);

        bench.Write(bench.Logs, fault: new Fault(FaultKind.IoError, 2), expected: ErrorCode.KafkaStorageError);
        bench.RunBackground();
        bench.Manager.Shutdown(brokerEpoch: 1);

        Assert.False(bench.Manager.Directories[0].IsOnline);
        Assert.All(new JournalBench(bench.AfterPowerCut().State).Logs, static log => Assert.Equal(4, log.LogEndOffset));
    }

    [Fact]
    public void A_round_without_room_leaves_the_flushes_to_their_logs()
    {
        var bench = JournalBench.Busy();
        bench.Write(bench.Logs);

        Assert.Equal(["Write journal", .. EachAlone], bench.Write(bench.Logs, fault: new Fault(FaultKind.NoSpaceOnce, 1)));

        Assert.Equal(OneRound, bench.Write(bench.Logs));
        Assert.Contains(bench.Lines.Texts, static text => text.Contains("cannot be written for now", StringComparison.Ordinal));
        bench.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void A_clean_stop_syncs_each_file_of_a_log_once()
    {
        var bench = JournalBench.Busy();
        bench.Write(bench.Logs);
        string folder = bench.Logs[0].DirectoryPath;
        bench.Disk.Begin(default);

        bench.Manager.Shutdown(brokerEpoch: 1);

        string[] synced = [.. bench.Disk.Steps.Where(static step => step.Kind is StepKind.SyncFile or StepKind.SyncDirectory)
            .Select(static step => step.Path).Where(path => path.StartsWith(folder, StringComparison.Ordinal))];
        Assert.Contains(folder, synced);
        Assert.Distinct(synced);
    }

    [Fact]
    public void A_clean_stop_deletes_the_files_and_lowers_the_guard()
    {
        var bench = JournalBench.Busy();
        bench.Write(bench.Logs);
        Assert.True(JournalGuard.IsRaised(bench.AfterPowerCut(), JournalBench.Directory));

        bench.Manager.Shutdown(brokerEpoch: 1);

        Assert.False(JournalGuard.IsRaised(bench.AfterPowerCut(), JournalBench.Directory));
        Assert.DoesNotContain(bench.AfterPowerCut().Files(JournalBench.Directory), static name => name.StartsWith("journal", StringComparison.Ordinal));
        Assert.All(new JournalBench(bench.AfterPowerCut().State).Logs, static log => Assert.Equal(4, log.LogEndOffset));
    }

    private static bool IsSync(string step) => step.StartsWith("Sync", StringComparison.Ordinal);
}
