using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Compaction;

/// <summary>The output of a compaction does not fit into one segment. The limit here is far below 2 GiB.</summary>
public sealed class SplitOutputTests
{
    private static readonly LogConfig Config = KeyedLog.Config with { SegmentBytes = 10_000 };
    private static readonly CompactionOptions Small = new() { MaxSegmentBytes = 300 };

    [Fact]
    public void Output_continues_in_further_segments()
    {
        using var fixture = new LogFixture(Config);
        Fill(fixture.Log);
        var view = fixture.Log.View();

        Assert.True(fixture.Log.RollAndCompact(fixture.Now, Small));

        long[] sizes = [.. Directory.GetFiles(fixture.Path, "*.log").Select(static path => new FileInfo(path).Length)];
        Assert.True(sizes.Length > 3 && sizes.Max() <= Small.MaxSegmentBytes, string.Join(' ', sizes));
        Assert.Equal(view.Count, fixture.Log.Committed().Count);
        Assert.Equal(view, fixture.Log.View());
        PartitionLog again = fixture.ReopenAfterCleanStop();
        again.UpdateHighWatermark(again.LogEndOffset);
        Assert.Equal(view, again.View());
    }

    [Fact]
    public void Power_cuts_during_the_swap_and_during_the_next_start_lose_nothing()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
        bool isDone = false;
        for (int changes = 0; !isDone; changes++)
        {
            var disk = new PowerCutDisk(clock);
            PartitionLog log = KeyedLog.Open(disk, clock, Config);
            Fill(log);
            log.Roll();
            Assert.Equal(ErrorCode.None, log.Flush());
            var view = log.View();
            disk.ChangesLeft = changes;
            isDone = log.TryCompact(log.Dirty(Batch.Time)!.Value, Small, CancellationToken.None);

            var random = new Random(changes);
            disk = disk.AfterPowerCut(random);
            disk.ChangesLeft = random.Next(20);
            Assert.True(Xunit.Record.Exception(() => KeyedLog.Open(disk, clock, Config)) is null or IOException);
            PartitionLog next = KeyedLog.Open(disk.AfterPowerCut(random), clock, Config);

            next.UpdateHighWatermark(next.LogEndOffset);
            Assert.Equal(log.LogEndOffset, next.LogEndOffset);
            Assert.Equal(view, next.View());
        }
    }

    private static void Fill(PartitionLog log)
    {
        log.Fill(10);
        log.Roll();
        log.Add(KeyedLog.BatchOf(new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true }, Batch.Time, ("k1", "aborted")));
        log.Fill(4);
        log.Add(Batch.Marker(commit: false, 7, 0), AppendOrigin.Coordinator);
        log.Put(Batch.Time, ("last", "1"));
    }
}
