using Barnabas.Protocol.Errors;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class TruncatedTransactionsTests
{
    private const long Producer = 7;

    [Fact]
    public void Truncation_keeps_committed_transactions_readable()
    {
        using var fixture = new LogFixture();
        Commit(fixture, transactions: 3);
        fixture.Log.UpdateHighWatermark(6);
        fixture.Log.AppendAsLeader(Batch.Of(), 0);

        Assert.Equal(ErrorCode.None, fixture.Log.TruncateTo(6));

        Assert.Equal(6, fixture.Log.LastStableOffset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Transaction_whose_marker_is_not_replicated_stays_unstable_after_a_truncation(bool isInSnapshot)
    {
        using var fixture = new LogFixture();
        Commit(fixture, transactions: 2);
        fixture.Log.UpdateHighWatermark(3);
        if (isInSnapshot)
        {
            fixture.Log.Roll();
        }

        fixture.Log.AppendAsLeader(Batch.Of(), 0);

        fixture.Log.TruncateTo(4);
        Assert.Equal(2, fixture.Log.LastStableOffset);
        fixture.Log.UpdateHighWatermark(4);
        Assert.Equal(4, fixture.Log.LastStableOffset);
    }

    [Fact]
    public void Transaction_whose_marker_is_truncated_is_open_again()
    {
        using var fixture = new LogFixture();
        Commit(fixture, transactions: 2);
        fixture.Log.UpdateHighWatermark(3);

        fixture.Log.TruncateTo(3);
        fixture.Add(2);

        Assert.Equal(2, fixture.Log.LastStableOffset);
    }

    [Fact]
    public void Truncation_on_a_full_disk_forgets_the_batches_that_it_removed()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(1);
        fixture.Append(Batch.Of(1, producerId: Producer, epoch: 0, sequence: 0), leaderEpoch: 1);
        fixture.Log.Flush();

        // Enough for the empty file of the note, but not for the epochs.
        disk.Free = 1;
        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Log.TruncateTo(1));
        disk.Free = long.MaxValue;

        Assert.Equal(1, fixture.Log.LogEndOffset);
        Assert.False(fixture.Append(Batch.Of(1, producerId: Producer, epoch: 0, sequence: 0), leaderEpoch: 2).IsDuplicate);
    }

    [Fact]
    public void Recovery_releases_committed_transactions_with_the_first_high_watermark()
    {
        using var fixture = new LogFixture();
        Commit(fixture, transactions: 3);

        PartitionLog log = fixture.OpenAfterKill();
        log.UpdateHighWatermark(5);
        log.CloseHandles();

        Assert.Equal(4, log.LastStableOffset);
    }

    /// <summary>Each transaction takes two offsets: a record and its marker.</summary>
    private static void Commit(LogFixture fixture, int transactions)
    {
        for (int i = 0; i < transactions; i++)
        {
            byte[] record = Batch.Of(1, producerId: Producer, epoch: 0, sequence: i, transactional: true, baseOffset: fixture.Log.LogEndOffset, leaderEpoch: 0);
            Assert.Equal(ErrorCode.None, fixture.Log.AppendAsFollower(record).ErrorCode);
            Assert.Equal(ErrorCode.None, fixture.Log.AppendAsLeader(Batch.Marker(commit: true, Producer, 0), 0, AppendOrigin.Coordinator).ErrorCode);
        }
    }
}
