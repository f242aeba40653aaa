using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Compaction;

/// <summary>Compaction beside readers, deletions and the end of a topic.</summary>
public sealed class CompactionRacesTests
{
    private static readonly int Rounds = Tier.Choose(30, 100, 300);

    /// <summary>With <c>file.delete.delay.ms=0</c> the old segments go at once, under whoever reads them.</summary>
    [Fact]
    public async Task Readers_miss_nothing_and_see_nothing_aborted_while_segments_are_replaced()
    {
        using var fixture = new LogFixture(KeyedLog.Config with { FileDeleteDelayMs = 0, SegmentBytes = 2000, DeleteRetentionMs = 0 }, new FaultyDisk { KeepsPower = true });
        PartitionLog log = fixture.Log;
        log.Fill(7);
        using var ended = new CancellationTokenSource();
        Task[] others =
        [
            Repeat(() => log.DeleteDueFiles(fixture.Now), ended),
            Repeat(() => Assert.Equal(["k0", "k1", "k2", "k3", "k4", "k5", "k6"], log.View().Keys), ended),
            Repeat(
                () =>
                {
                    long found = log.FetchOffsetByTimestamp(Batch.Time).Offset;
                    Assert.InRange(found, 0, log.Committed()[0].Offset);
                },
                ended),
        ];
        for (int i = 0; i < Rounds && !ended.IsCancellationRequested; i++)
        {
            log.Add(KeyedLog.BatchOf(new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = i, IsTransactional = true }, Batch.Time, ("aborted", "1")));
            log.Add(Batch.Marker(commit: false, 7, 0), AppendOrigin.Coordinator);
            log.Fill(30);
            log.RollAndCompact(fixture.Now);
        }

        await ended.CancelAsync();
        await Task.WhenAll(others);
    }

    /// <summary>A reader that comes first to a segment since the start asks how long its indexes are.</summary>
    [Fact]
    public async Task File_has_a_length_while_it_is_renamed()
    {
        using var directory = new TemporaryDirectory();
        string path = directory.Combine("file");
        SharedFile.WriteAllBytes(path, new byte[8]);
        var file = new SegmentFile(Files.Of(FileDisk.Instance), path);
        Task renames = Task.Run(() =>
        {
            for (int i = 0; i < 5000; i++)
            {
                file.MoveTo(path + (i % 2));
            }
        });
        while (!renames.IsCompleted)
        {
            Assert.Equal(8, file.Length);
        }

        await renames;
    }

    /// <summary>Files are deleted later, and nothing holds the topic back until then.</summary>
    [Fact]
    public async Task Topic_is_deleted_while_its_old_segments_are()
    {
        using var directory = new TemporaryDirectory();
        using var fixture = new LogFixture(disk: new FaultyDisk { KeepsPower = true });
        LogConfig config = KeyedLog.Config with { FileDeleteDelayMs = 0, SegmentBytes = 100 };
        LogManagerOptions options = new() { LogDirectories = [directory.Path], Context = fixture.Context, ConfigOf = _ => config };
        using LogManager manager = LogManager.Open(options);
        for (int i = 0; i < Tier.Choose(1, 3, 3); i++)
        {
            var partition = new TopicPartition("t", i);
            PartitionLog log = manager.GetOrCreate(partition, Guid.Empty, config);
            log.Fill(200);
            Assert.True(log.RollAndCompact(fixture.Now));
            using var started = new ManualResetEventSlim();
            Task deletions = Task.Run(() =>
            {
                started.Set();
                log.DeleteDueFiles(fixture.Now);
            });
            started.Wait(TestContext.Current.CancellationToken);
            Assert.Equal(ErrorCode.None, manager.Delete(partition));
            await deletions;
            Assert.True(manager.Directories[0].IsOnline, $"{i}");
        }
    }

    private static Task Repeat(Action action, CancellationTokenSource ended) => Task.Factory.StartNew(
        () =>
        {
            try
            {
                while (!ended.IsCancellationRequested)
                {
                    action();
                }
            }
            finally
            {
                ended.Cancel();
            }
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);
}
