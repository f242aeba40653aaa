using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Management;
using Barnabas.Storage.Management.KeptJournals;
using Barnabas.Storage.Tests.CrashStates;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Journaling;

public sealed class JournalReplayTests
{
    private readonly JournalBench _bench = JournalBench.Busy();

    public JournalReplayTests() => _bench.Write(_bench.Logs);

    [Theory]
    [InlineData("nothing")]
    [InlineData("a reuse of the file")]
    [InlineData("a clean stop")]
    public void A_log_that_was_set_aside_keeps_its_records(string then)
    {
        byte[] records = _bench.Disk.ReadFile(SegmentIn(_bench.Logs[0].DirectoryPath));
        Assert.Equal(ErrorCode.None, _bench.Manager.SetAside(_bench.Logs[0].TopicPartition, out string? stray));
        for (int i = 0; then == "a reuse of the file" && i < JournalBench.RoundsOfFile * 3 / 2; i++)
        {
            _bench.Write(_bench.Logs[1..]);
        }

        _bench.RunBackground();
        if (then == "a clean stop")
        {
            _bench.Manager.Shutdown(brokerEpoch: 1);
        }

        Assert.Equal(records, new JournalBench(_bench.AfterPowerCut().State).Disk.ReadFile(SegmentIn(stray!)));
    }

    [Theory]
    [InlineData("appended")]
    [InlineData("rolled")]
    [InlineData("stopped")]
    public void A_journal_that_other_software_has_skipped_is_kept(string itHas)
    {
        CrashDisk disk = _bench.AfterPowerCut();
        string folder = _bench.Logs[0].DirectoryPath;
        LowerGuard(disk);
        byte[] theirs = Batch.Of(baseOffset: 3, leaderEpoch: 1, prefix: "theirs");
        switch (itHas)
        {
            case "appended":
                disk.ReplaceFile(SegmentIn(folder), [.. disk.ReadFile(SegmentIn(folder)), .. theirs]);
                break;
            case "rolled":
                disk.ReplaceFile(Path.Combine(folder, "00000000000000000003.log"), theirs);
                break;
            default:
                disk.ReplaceFile($"{JournalBench.Directory}/.kafka_cleanshutdown", """{"version":0,"brokerEpoch":7}""");
                break;
        }

        byte[] segment = disk.ReadFile(SegmentIn(folder));

        JournalBench next = AssertStartKeepsJournal(disk, "Other software has opened");

        Assert.Equal(segment, next.Disk.ReadFile(SegmentIn(folder)));
    }

    [Fact]
    public void A_guard_that_somebody_has_removed_costs_no_record()
    {
        CrashDisk disk = _bench.AfterPowerCut();
        LowerGuard(disk);

        var next = new JournalBench(disk.State);

        Assert.All(next.Logs, static log => Assert.Equal(4, log.LogEndOffset));
        Assert.Empty(next.JournalFiles);
    }

    [Fact]
    public void A_guard_that_somebody_removes_from_a_running_node_returns()
    {
        LowerGuard(_bench.Disk);

        _bench.Pass(TimeSpan.FromMinutes(6));

        Assert.True(JournalGuard.IsRaised(_bench.AfterPowerCut(), JournalBench.Directory));
    }

    [Theory]
    [InlineData("its note")]
    [InlineData("its directory")]
    public void The_journal_is_kept_if_a_log_has_lost(string what)
    {
        CrashDisk disk = _bench.AfterPowerCut();
        string folder = _bench.Logs[0].DirectoryPath;
        if (what == "its note")
        {
            disk.DeleteFile(Path.Combine(folder, disk.Files(folder).Single(static name => name.Contains(".journal-"))));
        }
        else
        {
            disk.DeleteDirectory(folder);
        }

        JournalBench next = AssertStartKeepsJournal(disk, "has records of 1 segments that are in no log directory");

        Assert.All(next.Logs[1..], static log => Assert.Equal(4, log.LogEndOffset));
    }

    [Fact]
    public void An_operator_may_remove_the_deleted_files()
    {
        CrashDisk disk = _bench.AfterPowerCut();
        foreach (string folder in _bench.Logs.Select(static log => log.DirectoryPath))
        {
            foreach (string name in disk.Files(folder).Where(static name => name.EndsWith(".deleted", StringComparison.Ordinal)))
            {
                disk.DeleteFile(Path.Combine(folder, name));
            }
        }

        var next = new JournalBench(disk.State);

        Assert.All(next.Logs, static log => Assert.Equal(4, log.LogEndOffset));
        Assert.Empty(next.JournalFiles);
    }

    [Fact]
    public void A_partition_that_an_operator_has_moved_to_another_disk_gets_its_records()
    {
        CrashDisk disk = _bench.AfterPowerCut();
        disk.EnsureDirectory("/other/t-0");
        Array.ForEach(disk.Files("/data/t-0"), name => disk.ReplaceFile($"/other/t-0/{name}", disk.ReadFile($"/data/t-0/{name}")));
        disk.DeleteDirectory("/data/t-0");

        var next = new JournalBench(disk.State);

        Assert.Equal(LogFixture.ReadAll(_bench.Logs[0]), LogFixture.ReadAll(next.Logs[0]));
        Assert.Empty(next.JournalFiles);
    }

    [Theory]
    [InlineData("sealed")]
    [InlineData("cut")]
    [InlineData("emptied")]
    [InlineData("deleted")]
    public void No_file_is_kept_for_a_segment_that_was(string what)
    {
        PartitionLog log = _bench.Logs[0];
        log.UpdateConfig(log.Config with { FileDeleteDelayMs = 0 });
        Assert.Equal(ErrorCode.None, what switch
        {
            "sealed" => log.Roll(),
            "cut" => log.TruncateTo(3),
            "emptied" => log.TruncateFullyAndStartAt(10),
            _ => _bench.Manager.Delete(log.TopicPartition),
        });

        for (int second = 0; second < 4; second++)
        {
            _bench.RunBackground();
            Assert.Empty(new JournalBench(_bench.Disk.State).JournalFiles);
            Assert.Empty(new JournalBench(_bench.AfterPowerCut().State).JournalFiles);
        }

        Assert.Equal(what == "deleted" ? 9 : 10, _bench.Disk.Directories(JournalBench.Directory).Length);
        _bench.Pass(TimeSpan.FromMinutes(10));
        Assert.DoesNotContain(_bench.Disk.State.Files().Keys, static path => path.Contains(".released-", StringComparison.Ordinal));
    }

    [Fact]
    public void The_offline_replay_leaves_all_records_in_the_segments()
    {
        CrashDisk disk = _bench.AfterPowerCut();

        ReplayReport report = Assert.Single(
            OfflineReplay.Run([JournalBench.Directory], new StorageContext(_bench.Clock, new Random(1)) { Disk = disk }));

        var after = new CrashDisk(disk.State.AfterPowerCut(keepsNames: false, static file => file.Extremes[1]));
        Assert.Equal((10, 0), (report.Segments, report.KeptFiles.Count));
        Assert.False(JournalGuard.IsRaised(after, JournalBench.Directory));
        Assert.All(_bench.Logs, log => Assert.Equal(_bench.Disk.ReadFile(SegmentIn(log.DirectoryPath)), after.ReadFile(SegmentIn(log.DirectoryPath))));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_bad_round_is_damage_only_before_a_good_one(int round, bool isDamage)
    {
        _bench.Write(_bench.Logs);
        _bench.Write(_bench.Logs);
        CrashDisk disk = _bench.AfterPowerCut();
        string path = UsedFileOn(disk);
        using (IDiskFile file = disk.Open(path, create: false))
        {
            file.Write("rotten"u8, (round * JournalBench.Block) + 100);
        }

        var next = new JournalBench(disk.State);

        Assert.All(next.Logs, log => Assert.Equal((3 + round, isDamage), (log.LogEndOffset, log.IsLost)));
        Assert.Equal(isDamage ? [$"{Path.GetFileName(path)}.damaged"] : [], next.JournalFiles);
        Assert.Equal(isDamage, next.Lines.Texts.Exists(static text => text.Contains(".damaged is damaged", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_kept_file_names_its_partitions_after_their_notes_are_gone()
    {
        CrashDisk disk = _bench.AfterPowerCut();
        LowerGuard(disk);
        using (IDiskFile segment = disk.Open(SegmentIn(_bench.Logs[0].DirectoryPath), create: false))
        {
            segment.Write(Batch.Of(baseOffset: 3, leaderEpoch: 1, prefix: "theirs"), segment.Length);
        }

        var next = new JournalBench(disk.State);
        KeptPartition[] kept = new KeptJournal(next.Disk, new JournalOptions { BlockBytes = JournalBench.Block })
            .Read(JournalRemains.Kept(next.Disk, JournalBench.Directory));

        Assert.Equal(_bench.Logs.Select(static log => $"{log.TopicPartition}"), kept.Select(static partition => partition.Name));
        Assert.Equal([(3, false)], kept[0].Batches.Select(static batch => ((int)batch.Frame.BaseOffset, batch.IsInLog)));
        Assert.All(kept[1..], static partition => Assert.True(Assert.Single(partition.Batches).IsInLog));
    }

    /// <summary>Later versions have to read what a crash of this one leaves.</summary>
    [Theory]
    [InlineData("", ".deleted", "81e7d6610150fa7c" + "00000027")]
    [InlineData(".rounds", "", "27f3c7c387c36df4" + "0000002b" + "00000000")]
    public void The_formats_do_not_change(string endingOfFile, string endingOfNote, string header)
    {
        const string Entry = "0102030405060708090a0b0c0d0e0f10" + "0000000300000003" + "646566";
        var disk = new CrashDisk(DiskState.Empty);
        const string Stray = "/data/t-0.00000000000000000000000000000000-stray";
        disk.EnsureDirectory(Stray);
        disk.ReplaceFile(SegmentIn(Stray), "abc");
        disk.ReplaceFile($"{Stray}/00000000000000000000.journal-0102030405060708090a0b0c0d0e0f10{endingOfNote}", "");
        disk.ReplaceFile($"/data/journal-1112131415161718191a1b1c1d1e1f20{endingOfFile}", Convert.FromHexString(header + Entry));

        Assert.Equal("abcdef", new JournalBench(disk.State).Disk.ReadText(SegmentIn(Stray)));
    }

    private static string SegmentIn(string folder) => Path.Combine(folder, "00000000000000000000.log");

    /// <summary>Does what an operator has to do before other software opens the directory without a replay.</summary>
    private static void LowerGuard(CrashDisk disk) =>
        JournalGuard.Lower(disk, new LogSyncer(disk, JournalBench.Directory), JournalBench.Directory);

    private JournalBench AssertStartKeepsJournal(CrashDisk disk, string warning)
    {
        string used = UsedFileOn(disk);
        string kept = $"{Path.GetFileName(used)}.skipped";
        byte[] rounds = disk.ReadFile(used);

        var next = new JournalBench(disk.State);
        var later = new JournalBench(next.AfterPowerCut().State);

        Assert.Contains(next.Lines.Texts, text => text.Contains(warning, StringComparison.Ordinal) && text.Contains(kept, StringComparison.Ordinal));
        Assert.Equal([kept], later.JournalFiles);
        Assert.Equal(rounds, later.Disk.ReadFile($"{used}.skipped"));
        return next;
    }

    private string UsedFileOn(CrashDisk disk) => _bench.JournalFiles.Select(static name => Path.Combine(JournalBench.Directory, name))
        .Single(path => disk.ReadFile(path).AsSpan().ContainsAnyExcept((byte)0));
}
