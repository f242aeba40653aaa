using Barnabas.Protocol.Errors;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tests.Tiering;

/// <summary>What is uploaded of a segment, and how another log continues after it.</summary>
public sealed class SegmentLeaseTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lease_has_what_the_sealed_files_have(bool losesSnapshots)
    {
        using LogFixture fixture = WithTransactions();
        List<ProducerStateEntry> producers = [];
        Assert.True(ProducerSnapshotFile.TryRead(FileOf(fixture, 6, LogFileNames.Snapshot), producers, out _));
        byte[] snapshot = ProducerSnapshotFile.Write(producers.ToDictionary(static entry => entry.ProducerId), hasAllBatches: false);
        Array.ForEach(losesSnapshots ? Directory.GetFiles(fixture.Path, "*.snapshot") : [], File.Delete);

        using SegmentLease lease = (await fixture.Log.Tiering.LeaseAsync(2))!;

        Assert.Equal((2, 5), (lease.StartOffset, lease.EndOffset));
        Assert.Equal([new(1, 2), new EpochEntry(2, 4)], lease.Epochs);
        Assert.Equal(FileOf(fixture, 2, LogFileNames.Log), await ReadAsync(lease));
        Assert.Equal(FileOf(fixture, 2, LogFileNames.Index), lease.Files.OffsetIndex.ToArray());
        Assert.Equal(FileOf(fixture, 2, LogFileNames.TimeIndex), lease.Files.TimeIndex.ToArray());
        Assert.Equal(FileOf(fixture, 2, LogFileNames.TransactionIndex), lease.Files.TransactionIndex.ToArray());
        Assert.Equal(snapshot, lease.Files.EndState.ProducerSnapshot.ToArray());
        Assert.Equal("0\n2\n1 0\n2 4\n"u8, lease.Files.EndState.LeaderEpochs.Span);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(30)]
    public async Task Only_a_closed_segment_is_leased(long offset)
    {
        using LogFixture fixture = TieredLogSteps.WithThreeSegments();

        Assert.Null(await fixture.Log.Tiering.LeaseAsync(offset));
    }

    [Fact]
    public async Task Lease_outlasts_the_deletion_of_its_segment_but_not_a_truncation()
    {
        using LogFixture fixture = TieredLogSteps.WithThreeSegments();
        using SegmentLease lease = (await fixture.Log.Tiering.LeaseAsync(0))!;
        byte[] before = await ReadAsync(lease);

        fixture.Log.DeleteRecords(10);
        Assert.Equal(1, fixture.Expire());
        Assert.Equal(before, await ReadAsync(lease));

        fixture.Log.TruncateTo(25);
        await Assert.ThrowsAsync<IOException>(() => ReadAsync(lease));
        Assert.False(fixture.Log.IsFailed);
    }

    [Fact]
    public async Task Log_continues_after_a_remote_segment_with_its_epochs_and_producers()
    {
        using LogFixture leader = WithTransactions();
        using LogFixture follower = TieredLogSteps.Empty();
        using SegmentLease lease = (await leader.Log.Tiering.LeaseAsync(2))!;
        follower.Add();

        Assert.Equal(ErrorCode.None, follower.Log.Tiering.RestartAfter(leader.Upload(2, 6, [.. lease.Epochs]), lease.Files.EndState, logStart: 1, leaderEpoch: null));

        PartitionLog killed = follower.OpenAfterKill();
        foreach (PartitionLog log in new[] { follower.Log, killed })
        {
            Assert.Equal((1, 6), log.Starts());
            Assert.Equal((6, 6), (log.HighWatermark, log.LogEndOffset));
            Assert.Equal([new(1, 1), new EpochEntry(2, 4)], log.Tiering.History.Epochs);
            Assert.Equal(leader.Log.ActiveProducers(), log.ActiveProducers());

            // Its marker has not arrived, so nobody may take its remote records for committed.
            Assert.Equal(5, log.LastStableOffset);
        }

        killed.CloseHandles();
    }

    [Theory]
    [InlineData(true, "0\n1\n1 0\n")]
    [InlineData(false, "0\n2\n2 0\n1 4\n")]
    [InlineData(false, "")]
    public async Task Damaged_end_state_changes_nothing(bool cutsSnapshot, string epochs)
    {
        using LogFixture fixture = WithTransactions();
        using SegmentLease lease = (await fixture.Log.Tiering.LeaseAsync(2))!;
        var damaged = new SegmentEndState(lease.Files.EndState.ProducerSnapshot[(cutsSnapshot ? 1 : 0)..], System.Text.Encoding.ASCII.GetBytes(epochs));

        Assert.Throws<InvalidDataException>(() => fixture.Log.Tiering.RestartAfter(fixture.Upload(2, 6), damaged, logStart: 0, leaderEpoch: null));

        Assert.Equal((0, 0), fixture.Log.Starts());
    }

    /// <summary>The second segment has an abort marker, and ends within another transaction.</summary>
    private static LogFixture WithTransactions()
    {
        LogFixture fixture = TieredLogSteps.Empty();
        fixture.Append(Batch.Of(records: 2, producerId: 5, epoch: 0, sequence: 0), leaderEpoch: 1);
        fixture.Log.Roll();
        fixture.Append(Batch.Of(records: 2, producerId: 7, epoch: 0, sequence: 0, transactional: true), leaderEpoch: 1, AppendOrigin.Coordinator);
        fixture.Append(Batch.Marker(commit: false, producerId: 7, epoch: 0), leaderEpoch: 2, AppendOrigin.Coordinator);
        fixture.Append(Batch.Of(producerId: 7, epoch: 0, sequence: 2, transactional: true), leaderEpoch: 2, AppendOrigin.Coordinator);
        fixture.Log.Roll();
        return fixture;
    }

    private static byte[] FileOf(LogFixture fixture, long offset, string suffix) => fixture.Context.Disk.ReadFile(LogFileNames.Of(fixture.Path, offset, suffix));

    private static async Task<byte[]> ReadAsync(SegmentLease lease)
    {
        byte[] bytes = new byte[lease.SizeInBytes];
        await lease.Files.Log.ReadAsync(0, bytes, TestContext.Current.CancellationToken);
        return bytes;
    }
}
