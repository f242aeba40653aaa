using Barnabas.Client.Tables.Writing;

namespace Barnabas.Client.Tests.Tables.Writing;

public sealed class CommittedWritesTests
{
    private const long Round = 5;

    private readonly CommittedWrites<string, int> _writes = new();

    [Fact]
    public void A_write_stays_until_the_table_has_read_its_offset_in_its_partition()
    {
        Commit(Writes.Of("a", 1, partition: 1, offset: 7));

        Read(0, 100);
        Read(1, 7);
        Assert.Equal(1, _writes.Find("a")?.Row.Value);

        Read(1, 8);
        Assert.Null(_writes.Find("a"));
        Assert.Equal((0, 0), (_writes.Kept, _writes.Bytes));
    }

    [Fact]
    public void Reading_an_earlier_write_keeps_the_later_one_with_its_claim()
    {
        Commit(Writes.Of("a", 1, offset: 0, owner: 3));
        Commit(Writes.Of("a", 2, offset: 2));

        Read(0, 2);

        Assert.Equal((2, 3, Writes.Size), (_writes.Find("a")!.Row.Value, _writes.Find("a")!.Row.Owner, _writes.Bytes));
    }

    [Fact]
    public void A_write_that_the_table_has_read_hides_nothing_even_behind_an_unread_one()
    {
        Commit(Writes.Of("later", 1, offset: 9));
        Commit(Writes.Of("earlier", 1, offset: 3));

        Read(0, 5);

        Assert.Null(_writes.Find("earlier"));
        Assert.Equal("later", Assert.Single(_writes.All).Row.Key);
    }

    [Fact]
    public void The_table_may_read_a_write_before_its_service_learns_of_the_commit()
    {
        OwnWrite<string, int> write = Writes.Of("a", 1, offset: 3);
        write.SentAt = _writes.Reads;
        Read(0, 5);

        _writes.Add([write], Round);

        Assert.Null(_writes.Find("a"));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(-1)]
    public void A_write_to_a_replaced_log_or_without_an_offset_stays_until_a_later_survey_is_reached(long offset)
    {
        Read(0, 1000);
        Commit(Writes.Of("a", 1, offset: offset));

        _writes.DropRead(Round - 1);
        Assert.NotNull(_writes.Find("a"));

        _writes.DropRead(Round);
        Assert.Null(_writes.Find("a"));
    }

    [Fact]
    public void The_old_ends_of_a_deposed_leader_drop_no_unread_write_but_a_new_reading_does()
    {
        Read(0, 7);
        Commit(Writes.Of("a", 1, offset: 7));

        _writes.DropRead(Round);
        Assert.NotNull(_writes.Find("a"));

        _writes.OnReloaded();
        _writes.DropRead(Round);
        Assert.Null(_writes.Find("a"));
    }

    [Fact]
    public void Memory_does_not_grow_with_the_writes_while_the_table_is_held_up()
    {
        const int Count = 100_000;
        for (int offset = 0; offset < Count; offset++)
        {
            Commit(Writes.Of($"{offset % 10}", offset, offset: offset));
        }

        Assert.InRange(_writes.Kept, 10, 20_000);
        Assert.Equal(10 * Writes.Size, _writes.Bytes);
        Assert.Equal(Enumerable.Range(Count - 10, 10), _writes.All.Select(static write => write.Row.Value).Order());
        Read(0, Count);
        Assert.Equal(0, _writes.Kept);
    }

    private void Commit(OwnWrite<string, int> write)
    {
        write.SentAt = _writes.Reads;
        _writes.Add([write], Round);
    }

    private void Read(int partition, long nextOffset)
    {
        _writes.OnRead(partition, nextOffset);
        _writes.DropRead(Round - 1);
    }
}
