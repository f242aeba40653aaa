using Barnabas.Client.Sharing.Sessions;
using Barnabas.Protocol.Records;
using static Barnabas.Client.Tests.Sharing.ScriptedQueue;

namespace Barnabas.Client.Tests.Sharing;

public sealed class AcquiredRecordsTests
{
    [Fact]
    public void Only_the_acquired_offsets_of_a_batch_are_read_each_with_its_delivery_count()
    {
        AcquiredRecords acquired = Read(Batch(0, 1, 2, 3, 4, 5), (4, 4, 3), (1, 2, 1));

        Assert.Equal([(1L, 1), (2L, 1), (4L, 3)], acquired.Records.Select(static record => (record.Offset, record.DeliveryCount)));
        Assert.Empty(acquired.Others);
    }

    [Fact]
    public void Offsets_that_compaction_removed_are_gaps()
    {
        AcquiredRecords acquired = Read([.. Batch(3, 6), .. Batch(1_000_000_000_000)], (0, 1_000_000_000_000, 1));

        Assert.Equal([3, 6, 1_000_000_000_000], acquired.Records.Select(static record => record.Offset));
        Assert.Equal(["0-2 Gap", "4-5 Gap", "7-999999999999 Gap"], Others(acquired));
    }

    [Fact]
    public void Offsets_beyond_the_last_whole_batch_are_released_because_they_may_have_records()
    {
        AcquiredRecords acquired = Read([.. Batch(0), .. Batch(1, 2)[..^1]], (0, 2, 1));

        Assert.Equal((0, null), (Assert.Single(acquired.Records).Offset, acquired.Failure));
        Assert.Equal(["1-2 Release"], Others(acquired));
    }

    [Theory]
    [InlineData(RecordBatchHeader.Size + 3, 0x40)]
    [InlineData(24, 0x40)]
    [InlineData(26, 0x01)]
    public void A_corrupt_batch_is_rejected_but_not_its_neighbours_even_if_its_last_offset_is_damaged(int damagedByte, byte flipped)
    {
        byte[] damaged = Batch(1, 2);
        damaged[damagedByte] ^= flipped;

        AcquiredRecords acquired = Read([.. Batch(0), .. damaged, .. Batch(3)], (0, 3, 1));

        Assert.Equal([0, 3], acquired.Records.Select(static record => record.Offset));
        Assert.Equal(["1-2 Reject"], Others(acquired));
        Assert.Equal(1, acquired.Failure!.Offset);
        Assert.EndsWith("The records of the batch were rejected.", acquired.Failure.Message);
    }

    [Fact]
    public void A_corrupt_batch_that_is_not_acquired_costs_its_neighbours_nothing()
    {
        byte[] damaged = Batch(1, 2);
        damaged[^1] ^= 0x40;

        AcquiredRecords acquired = Read([.. Batch(0), .. damaged, .. Batch(3)], (0, 0, 2), (3, 3, 2));

        Assert.Equal([0, 3], acquired.Records.Select(static record => record.Offset));
        Assert.Equal((0, null), (acquired.Others.Count, acquired.Failure));
    }

    [Fact]
    public void Data_that_is_no_batch_is_reported_and_released()
    {
        AcquiredRecords acquired = Read([.. Enumerable.Repeat((byte)0xEE, 100)], (5, 6, 1));

        Assert.Equal(5, acquired.Failure!.Offset);
        Assert.Equal(["5-6 Release"], Others(acquired));
    }

    [Fact]
    public void Overlapping_backward_and_endless_ranges_deliver_no_record_twice()
    {
        AcquiredRecords acquired = Read(Batch(0, 1, 2), (0, 1, 1), (1, long.MaxValue, 1), (2, 0, 1));

        Assert.Equal([0, 1, 2], acquired.Records.Select(static record => record.Offset));
        Assert.Equal([$"3-{long.MaxValue - 1} Release"], Others(acquired));
    }

    [Fact]
    public void Ranges_are_sent_in_order_joined_and_without_overlaps() => Assert.Equal(
        [new(0, 2, AcknowledgeType.Accept), new(3, 5, AcknowledgeType.Gap), new(6, 7, AcknowledgeType.Reject), new(9, 9, AcknowledgeType.Reject)],
        AcknowledgedRange.Merge(
        [
            new(9, 9, AcknowledgeType.Reject), new(2, 2, AcknowledgeType.Accept), new(3, 5, AcknowledgeType.Gap), new(0, 1, AcknowledgeType.Accept),
            new(4, 4, AcknowledgeType.Gap), new(5, 7, AcknowledgeType.Reject),
        ]));

    private static AcquiredRecords Read(byte[] bytes, params (long First, long Last, short Count)[] ranges) => new(new("jobs", 0), Data(bytes, ranges), new());

    private static IEnumerable<string> Others(AcquiredRecords acquired) =>
        AcknowledgedRange.Merge(acquired.Others).Select(static range => $"{range.First}-{range.Last} {range.Type}");
}
