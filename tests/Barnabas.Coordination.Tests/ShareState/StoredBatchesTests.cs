using Barnabas.Coordination.ShareState;

namespace Barnabas.Coordination.Tests.ShareState;

public sealed class StoredBatchesTests
{
    [Fact]
    public void Collected_updates_give_the_same_batches_as_merging_each()
    {
        var random = new Random(1);
        for (int round = 0; round < 50; round++)
        {
            var stored = new StoredBatches([], 0);
            StateBatch[] expected = [];
            long start = 0;
            for (int update = 0; update < 100; update++)
            {
                long first = random.Next(300);
                StateBatch[] changes = [new(first, first + random.Next(4), (sbyte)(2 * random.Next(3)), (short)random.Next(4))];
                start = Math.Max(start + random.Next(-3, 6), 0);
                expected = StateBatches.Merge(expected, changes, start);
                stored.Add(changes, start);
            }

            Assert.Equal(expected, stored.Merge());
        }
    }

    [Fact]
    public void An_update_costs_little_however_many_batches_are_stored()
    {
        var stored = new StoredBatches([.. Enumerable.Range(0, 20_000).Select(static i => new StateBatch(i, i, (sbyte)(4 * (i % 2)), 9))], 0);
        long before = GC.GetAllocatedBytesForCurrentThread();

        for (int i = 0; i < 500; i++)
        {
            stored.Add([new StateBatch(20_000 + i, 20_000 + i, 4, 9)], 0);
        }

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / 500, 0, 500);
        Assert.Equal(new StateBatch(19_999, 20_499, 4, 9), stored.Merge()[^1]);
    }
}
