using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;

namespace Barnabas.Coordination.Tests.Sharing;

public sealed class SharePartitionTests
{
    private static readonly LockHolder Member = new("a");

    [Theory]
    [InlineData(2, 16, 1)]
    [InlineData(3, 16, 16, 1)]
    [InlineData(5, 16, 16, 16, 8, 1)]
    [InlineData(8, 16, 16, 16, 16, 8, 4, 2, 1)]
    public void The_deliveries_of_a_poison_record_shrink_until_it_is_alone(int limit, params int[] sizes)
    {
        var partition = new SharePartition(0, [], new() { DeliveryLimit = limit, GivesUp = true });
        foreach (var (count, size) in sizes.Index())
        {
            var delivery = Assert.Single(partition.Acquire(Member, 0, [new(0, 15)], 500, roundsUp: true, 0));
            Assert.Equal(new(0, size - 1, (short)(count + 1)), delivery);
            Settle(partition, new Acknowledgement(0, size - 1, AcknowledgeType.Release));
        }

        Assert.Equal(sizes[^1], partition.StartOffset);
    }

    [Theory]
    [InlineData("expires")]
    [InlineData("leaves")]
    [InlineData("releases")]
    public void Without_a_limit_a_record_comes_back_however_often_it_has_failed(string loss)
    {
        var partition = new SharePartition(0, [new(0, 0, 0, 40)], new() { Backoff = new(2000, 60_000) });
        Assert.Equal([new(0, 0, 41)], partition.Acquire(Member, 0, [new(0, 0)], 1, roundsUp: false, 0));

        switch (loss)
        {
            case "expires":
                partition.Advance(30_000);
                break;
            case "leaves":
                partition.ReleaseAll(Member, 30_000);
                break;
            default:
                Assert.Null(partition.Acknowledge(Member, [new(0, 0, AcknowledgeType.Release)], 30_000, out _));
                break;
        }

        Assert.Equal([new StateBatch(0, 0, 0, 41)], partition.BeginWrite(1, 1).Batches);
        partition.EndWrite(isCommitted: true, 30_000);
        Assert.Null(partition.TakeDropped());
        Assert.Equal((false, 90_000L), (partition.CanDeliver(1), partition.NextDueMs));
        Assert.Equal([new(0, 0, 42)], partition.Acquire(Member, 0, [new(0, 0)], 1, roundsUp: false, 90_000));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_last_delivery_that_a_paused_member_loses_does_not_count(bool expires)
    {
        var partition = new SharePartition(0, [new(0, 0, 0, 4)], new() { GivesUp = true, Backoff = new(1000, 1000) });
        var paused = new LockHolder("b") { IsPaused = true };
        Assert.Equal([new(0, 0, 5)], partition.Acquire(paused, 0, [new(0, 0)], 1, roundsUp: false, 0));

        if (expires)
        {
            partition.Advance(partition.NextDueMs);
        }
        else
        {
            partition.ReleaseAll(paused, 0);
        }

        Assert.Equal([new StateBatch(0, 0, 0, 4)], partition.BeginWrite(1, 1).Batches);
        partition.EndWrite(isCommitted: true, 0);
        Assert.Null(partition.TakeDropped());
        Assert.Equal([new(0, 0, 5)], partition.Acquire(Member, 0, [new(0, 0)], 1, roundsUp: false, 0));
    }

    [Fact]
    public void Holes_in_the_stored_state_are_delivered()
    {
        var partition = new SharePartition(10, [new(12, 13, 2, 1), new(16, 16, 0, 1), new(17, 17, 4, 5)], new());
        Assert.Equal([new(10, 11, 1), new(14, 15, 1), new(16, 16, 2), new(18, 19, 1)], partition.Acquire(Member, 10, [new(0, 19)], 500, roundsUp: true, 0));
    }

    [Fact]
    public void One_slow_record_stops_new_deliveries_but_not_those_of_released_records()
    {
        var partition = new SharePartition(0, [], new() { MaxInFlight = 100 });
        Assert.Equal([new(0, 99, 1)], partition.Acquire(Member, 0, [new(0, 999)], 500, roundsUp: false, 0));
        Settle(partition, new(1, 98, AcknowledgeType.Accept), new(99, 99, AcknowledgeType.Release));
        Assert.Equal([new(99, 99, 2)], partition.Acquire(Member, 99, [new(0, 999)], 500, roundsUp: false, 0));
        Assert.False(partition.CanDeliver(1000));

        Settle(partition, new Acknowledgement(0, 0, AcknowledgeType.Accept));
        Assert.Equal(new(100, 198, null), partition.Plan(1000, 500));
    }

    [Fact]
    public void A_billion_records_are_one_range_and_one_stored_batch()
    {
        var partition = new SharePartition(0, [], new SharePartitionSettings { MaxInFlight = int.MaxValue });
        partition.Acquire(Member, 0, [new(0, 999_999_999)], int.MaxValue, roundsUp: true, 0);
        Assert.Single(partition.CopyRangesTo([]));
        Assert.Null(partition.Acknowledge(Member, [new(0, 999_999_999, AcknowledgeType.Accept)], 0, out _));
        Assert.Equal([new StateBatch(0, 999_999_999, 2, 1)], partition.BeginWrite(1, 1).Batches);
    }

    [Fact]
    public void Offsets_that_are_acknowledged_twice_or_lie_far_away_change_nothing()
    {
        var partition = new SharePartition(0, [], new());
        partition.Acquire(Member, 0, [new(0, 9)], 10, roundsUp: true, 0);
        Assert.NotNull(partition.Acknowledge(Member, [new(0, 4, AcknowledgeType.Accept), new(4, 9, AcknowledgeType.Release)], 0, out _));
        Assert.NotNull(partition.Acknowledge(Member, [new(-1, long.MaxValue, AcknowledgeType.Accept)], 0, out _));
        Assert.False(partition.NeedsWrite);
    }

    [Fact]
    public void A_plan_that_another_member_has_overtaken_gets_only_what_is_left()
    {
        var partition = new SharePartition(0, [], new());
        partition.Acquire(new("b"), 0, [new(0, 9)], 6, roundsUp: false, 0);
        Assert.Equal([new(6, 9, 1)], partition.Acquire(Member, 0, [new(0, 9)], 6, roundsUp: false, 0));
        Assert.Empty(partition.Acquire(Member, 0, [new(0, 9)], 6, roundsUp: false, 0));
    }

    private static void Settle(SharePartition partition, params Acknowledgement[] acknowledgements)
    {
        Assert.Null(partition.Acknowledge(Member, acknowledgements, 0, out _));
        partition.BeginWrite(1, 1);
        partition.EndWrite(isCommitted: true, 0);
    }
}
