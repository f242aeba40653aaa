namespace Barnabas.Client.Tests.Consuming;

public sealed class FetchMachineTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void Every_record_comes_once_and_in_order_whatever_happens_to_the_answers(int seed)
    {
        var world = new FetchSimulation(seed);
        for (int step = 0; step < Tier.Choose(1000, 4000, 4000); step++)
        {
            world.Step();
        }

        world.Settle();
        Assert.Equal(0, world.ActiveWhenQuiet());
        world.CheckAllRead();
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    [InlineData(4, true)]
    public void No_record_of_any_partition_is_lost_if_opening_a_batch_fails_with_any_exception(int seed, bool readsOneByOne)
    {
        var world = new FetchSimulation(seed) { FailsToOpen = true, ReadsOneByOne = readsOneByOne };
        for (int step = 0; step < 1000; step++)
        {
            world.Step();
        }

        world.Settle();
        world.CheckAllRead();
        Assert.NotEqual(0, world.FailedPolls);
    }

    /// <summary>A request for partitions that have nothing new waits at the broker, for as long as fetch.max.wait.ms; no other goes there meanwhile.</summary>
    [Fact]
    public void Partitions_without_news_are_not_asked_for_alone_while_others_wait_to_be_read()
    {
        var world = new FetchSimulation(seed: 1);
        world.ReadAllOf("a", 0, ahead: 2);

        Assert.Empty(world.Asked());
        world.PauseOnly("a", 0);
        Assert.Equal(5, world.Asked().Count);
    }
}
