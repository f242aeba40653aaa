using Barnabas.Client.Hosting.Consuming.Polling;

namespace Barnabas.Client.Hosting.Tests.Tables;

public sealed class ArrivingPartitionsTests
{
    private static readonly TopicPartition First = new("payments", 0), Second = new("payments", 1);

    private readonly ArrivingPartitions<string> _partitions = new();

    [Fact]
    public void A_wait_begins_when_the_position_is_known_and_frees_only_its_own_partitions()
    {
        _partitions.OnAssigned([First, Second]);
        _partitions.OnPositions([(First, 5)], static () => "early");
        Assert.Equal([(Second, null), (First, "early")], _partitions.Held);

        _partitions.OnPositions([(First, 5), (Second, 7)], static () => "late");
        _partitions.EndWaits(static wait => wait == "early");

        Assert.Equal((false, true), (_partitions.Contains(First), _partitions.Contains(Second)));
    }

    [Theory]
    [InlineData(5, false)]
    [InlineData(6, true)]
    [InlineData(0, true)]
    public void A_partition_that_comes_straight_back_waits_only_if_its_offset_has_moved(long position, bool waits)
    {
        _partitions.OnReleased(First, committed: 5);

        Assert.Equal(waits, WaitsAt(position));
    }

    [Fact]
    public void A_partition_that_was_elsewhere_waits_even_at_the_same_offset()
    {
        _partitions.OnReleased(First, committed: 5);
        _partitions.OnAssigned([]);

        Assert.True(WaitsAt(5));
    }

    [Fact]
    public void A_rebalance_does_not_end_a_wait()
    {
        Assert.True(WaitsAt(5));
        _partitions.OnReleased(First, committed: 5);

        Assert.True(_partitions.IsEmpty);
        Assert.True(WaitsAt(5));
    }

    [Fact]
    public void Two_rebalances_in_a_row_need_no_wait()
    {
        _partitions.OnReleased(First, committed: 5);
        _partitions.OnAssigned([First]);
        _partitions.OnReleased(First, committed: null);

        Assert.False(WaitsAt(5));
    }

    private bool WaitsAt(long position)
    {
        _partitions.OnAssigned([First]);
        _partitions.OnPositions([(First, position)], static () => "wait");
        return _partitions.Contains(First);
    }
}
