using Barnabas.Protocol.Errors;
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

    [Theory]
    [InlineData(7, 10)]
    [InlineData(10, 2000)]
    public void Few_logs_or_large_writes_create_no_journal(int logs, int bytes)
    {
        var bench = new JournalBench();
        for (int i = 0; i < 10; i++)
        {
            bench.Write(bench.Logs[..logs], bytes);
            bench.RunBackground();
        }

        Assert.DoesNotContain(bench.Disk.State.Files().Keys, static path => path.Contains("journal", StringComparison.Ordinal));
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

    [Fact]
    public void A_lone_log_returns_to_its_segment()
    {
        var bench = JournalBench.Busy();
        bench.Clock.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(["SyncFile .log"], bench.Write(bench.Logs[..1]));
    }

    [Fact]
    public void An_idle_journal_is_deleted_until_it_is_needed_again()
    {
        var bench = JournalBench.Busy();
        bench.Write(bench.Logs);
        bench.Clock.Advance(TimeSpan.FromMinutes(11));

        bench.RunBackground();
        bench.Disk.SyncDirectory(JournalBench.Directory);

        Assert.Empty(bench.JournalFiles);
        bench.AssertPowerCutLosesNothing();
        Assert.Equal(EachAlone, bench.Write(bench.Logs));
        Assert.Equal(EachAlone, bench.Write(bench.Logs));
        bench.RunBackground();
        Assert.Equal(OneRound, bench.Write(bench.Logs));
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
        Assert.Equal(2, bench.JournalFiles.Except(before).Count());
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
    public void A_note_that_an_operator_has_removed_returns_with_the_next_sync_of_its_segment()
    {
        var bench = JournalBench.Busy();
        string folder = bench.Logs[0].DirectoryPath;
        bench.Disk.DeleteFile(Path.Combine(folder, bench.Disk.Files(folder).Single(static name => name.Contains(".journal-"))));
        bench.Disk.SyncDirectory(folder);

        bench.Write(bench.Logs, bytes: 2000);

        Assert.Equal(OneRound, bench.Write(bench.Logs));
        bench.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void A_clean_stop_leaves_neither_files_nor_notes()
    {
        var bench = JournalBench.Busy();
        bench.Write(bench.Logs);

        bench.Manager.Shutdown(brokerEpoch: 1);

        Assert.DoesNotContain(bench.AfterPowerCut().State.Files().Keys, static path => path.Contains("journal", StringComparison.Ordinal));
        Assert.All(new JournalBench(bench.AfterPowerCut().State).Logs, static log => Assert.Equal(4, log.LogEndOffset));
    }
}
