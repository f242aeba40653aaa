using System.Text;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tests.Journaling;

/// <summary>How large the journal's files are, and how long they keep a record.</summary>
public sealed class JournalUpkeepTests
{
    private const int Smallest = JournalBench.RoundsOfFile * JournalBench.Block;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(45)]
    [InlineData(200)]
    public void No_record_stays_for_ten_minutes(int secondsBetweenWrites)
    {
        var bench = JournalBench.Busy();
        for (int i = 0; i < JournalBench.RoundsOfFile - 1; i++)
        {
            bench.Write(bench.Logs);
        }

        string record = $"{bench.Logs[0].TopicPartition}@{bench.Logs[0].LogEndOffset}";
        bench.Write(bench.Logs);
        Assert.True(JournalHas(bench, record));

        for (int second = 1; second < 8 * 60; second++)
        {
            bench.Pass(TimeSpan.FromSeconds(1));
            if (secondsBetweenWrites > 0 && second % secondsBetweenWrites == 0)
            {
                Assert.Equal(["Write journal", "SyncFile journal"], bench.Write(bench.Logs[1..2]));
            }
        }

        Assert.False(JournalHas(bench, record));
        bench.AssertPowerCutLosesNothing();
    }

    [Fact]
    public void A_full_file_with_younger_records_does_not_delay_the_erasing()
    {
        var bench = JournalBench.Busy();
        string record = $"{bench.Logs[0].TopicPartition}@{bench.Logs[0].LogEndOffset + 1}";
        bench.Write(bench.Logs);
        bench.Write(bench.Logs);
        bench.Pass(TimeSpan.FromSeconds(280));
        for (int round = 2; round < 2 * JournalBench.RoundsOfFile; round++)
        {
            bench.Write(bench.Logs);
            bench.RunBackground();
        }

        Assert.True(JournalHas(bench, record));
        bench.Pass(TimeSpan.FromMinutes(2));
        Assert.False(JournalHas(bench, record));
    }

    [Fact]
    public void The_records_of_a_deleted_log_go_with_its_files()
    {
        var bench = JournalBench.Busy();
        PartitionLog log = bench.Logs[0];
        string record = $"{log.TopicPartition}@{log.LogEndOffset}";
        bench.Write(bench.Logs);

        Assert.Equal(ErrorCode.None, bench.Manager.Delete(log.TopicPartition));
        bench.Pass(TimeSpan.FromMilliseconds(log.Config.FileDeleteDelayMs + 5000));

        Assert.False(JournalHas(bench, record));
        Assert.Equal(9, bench.Disk.Directories(JournalBench.Directory).Length);
    }

    [Fact]
    public void An_idle_journal_does_not_touch_the_disk()
    {
        var bench = JournalBench.Busy();
        bench.Write(bench.Logs);
        bench.Pass(TimeSpan.FromMinutes(10));

        string[] steps = bench.StepsOf(() => bench.Pass(TimeSpan.FromMinutes(20)));

        Assert.DoesNotContain(steps, static step => step.EndsWith("journal", StringComparison.Ordinal));
    }

    [Fact]
    public void The_files_grow_under_load_and_shrink_afterwards()
    {
        var bench = JournalBench.Busy(JournalBench.Small with { MaxFileBytes = 16 * Smallest });
        Assert.Equal([Smallest, Smallest], SizesOf(bench));

        for (int i = 0; i < 40 * JournalBench.RoundsOfFile; i++)
        {
            Assert.Equal(["Write journal", "SyncFile journal"], bench.Write(bench.Logs[..2]));
            bench.RunBackground();
        }

        Assert.Equal([16 * Smallest, 16 * Smallest], SizesOf(bench));
        bench.AssertPowerCutLosesNothing();
        bench.Pass(TimeSpan.FromMinutes(16));
        Assert.Equal([Smallest, Smallest], SizesOf(bench));
    }

    [Fact]
    public void The_files_stay_small_under_light_load()
    {
        var bench = JournalBench.Busy(JournalBench.Small with { MaxFileBytes = 16 * Smallest });

        for (int i = 0; i < 4 * JournalBench.RoundsOfFile; i++)
        {
            bench.Write(bench.Logs);
            bench.Pass(TimeSpan.FromSeconds(15));
        }

        Assert.Equal([Smallest, Smallest], SizesOf(bench));
    }

    [Fact]
    public void A_start_with_many_written_logs_makes_room_for_their_catch_up()
    {
        var bench = JournalBench.Busy();
        bench.Manager.Shutdown(brokerEpoch: 1);

        var next = new JournalBench(bench.Disk.State, JournalBench.Small with { MaxFileBytes = 16 * Smallest });
        next.RunBackground();

        Assert.Equal([Smallest, 8 * Smallest], SizesOf(next).Order());
    }

    private static IEnumerable<int> SizesOf(JournalBench bench) =>
        bench.JournalFiles.Select(name => (int)bench.Disk.FileLength(Path.Combine(JournalBench.Directory, name)));

    /// <summary>Looks at what has reached the disk, whether or not a replay would accept it.</summary>
    private static bool JournalHas(JournalBench bench, string text)
    {
        IDisk disk = bench.AfterPowerCut();
        return disk.Files(JournalBench.Directory).Where(static name => name.StartsWith("journal-", StringComparison.Ordinal))
            .Any(name => disk.ReadFile(Path.Combine(JournalBench.Directory, name)).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);
    }
}
