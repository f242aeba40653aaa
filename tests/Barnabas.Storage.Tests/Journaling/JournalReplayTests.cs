using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;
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

    [Fact]
    public void An_old_journal_does_not_overwrite_the_records_of_other_software()
    {
        CrashDisk disk = _bench.AfterPowerCut();
        string folder = _bench.Logs[0].DirectoryPath;
        DeleteNotes(disk, folder);
        using (IDiskFile segment = disk.Open(SegmentIn(folder), create: false))
        {
            segment.Write(Batch.Of(baseOffset: 3, leaderEpoch: 1, prefix: "theirs"), segment.Length);
        }

        var next = new JournalBench(disk.State);

        Assert.StartsWith("theirs", LogFixture.ReadAll(next.Logs[0])[^1].Value);
        Assert.Empty(next.JournalFiles);
    }

    [Fact]
    public void A_journal_that_other_software_has_skipped_is_kept()
    {
        CrashDisk disk = _bench.AfterPowerCut();
        Array.ForEach(_bench.Logs, log => DeleteNotes(disk, log.DirectoryPath));
        disk.ReplaceFile($"{JournalBench.Directory}/.kafka_cleanshutdown", """{"version":0,"brokerEpoch":7}""");
        string used = UsedFileOn(disk);
        byte[] rounds = disk.ReadFile(used);

        var next = new JournalBench(disk.State);
        var later = new JournalBench(next.AfterPowerCut().State);

        Assert.Contains(next.Lines.Texts, text => text.Contains($"may exist only in {used}.skipped", StringComparison.Ordinal));
        Assert.Equal([$"{Path.GetFileName(used)}.skipped"], later.JournalFiles);
        Assert.Equal(rounds, later.Disk.ReadFile($"{used}.skipped"));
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

    /// <summary>Later versions have to read what a crash of this one leaves.</summary>
    [Fact]
    public void The_format_does_not_change()
    {
        const string Round = "81e7d6610150fa7c" + "00000027" + "0102030405060708090a0b0c0d0e0f10" + "0000000300000003" + "646566";
        var disk = new CrashDisk(DiskState.Empty);
        const string Stray = "/data/t-0.00000000000000000000000000000000-stray";
        disk.EnsureDirectory(Stray);
        disk.ReplaceFile(SegmentIn(Stray), "abc");
        disk.ReplaceFile($"{Stray}/00000000000000000000.journal-0102030405060708090a0b0c0d0e0f10.deleted", "");
        disk.ReplaceFile("/data/journal-1112131415161718191a1b1c1d1e1f20", Convert.FromHexString(Round));

        Assert.Equal("abcdef", new JournalBench(disk.State).Disk.ReadText(SegmentIn(Stray)));
    }

    private static string SegmentIn(string folder) => Path.Combine(folder, "00000000000000000000.log");

    /// <summary>Does what Apache Kafka does when it loads a log.</summary>
    private static void DeleteNotes(CrashDisk disk, string folder)
    {
        foreach (string name in disk.Files(folder).Where(static name => name.EndsWith(".deleted", StringComparison.Ordinal)))
        {
            disk.DeleteFile(Path.Combine(folder, name));
        }
    }

    private string UsedFileOn(CrashDisk disk) => _bench.JournalFiles.Select(static name => Path.Combine(JournalBench.Directory, name))
        .Single(path => disk.ReadFile(path).AsSpan().ContainsAnyExcept((byte)0));
}
