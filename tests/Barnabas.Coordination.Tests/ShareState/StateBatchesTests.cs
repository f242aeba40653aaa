using Barnabas.Coordination.ShareState;

namespace Barnabas.Coordination.Tests.ShareState;

public sealed class StateBatchesTests
{
    [Fact]
    public void Each_offset_gets_its_highest_count_and_state_in_the_fewest_batches()
    {
        Random random = new(1);
        for (int round = 0; round < 500; round++)
        {
            long start = random.Next(-1, 10);
            StateBatch[] all = [.. Enumerable.Range(0, random.Next(12)).Select(_ => RandomBatch(random))];
            int split = random.Next(all.Length + 1);

            var merged = StateBatches.Merge(StateBatches.Merge([], all.AsSpan(0, split), -1), all.AsSpan(split), start);

            var expected = Offsets(all).Where(one => one.Offset >= start).GroupBy(static one => one.Offset).Select(static same => same.Max()).Order();
            Assert.Equal(expected, Offsets(merged));
            Assert.DoesNotContain(merged, static batch => batch.FirstOffset > batch.LastOffset);
            Assert.DoesNotContain(merged.Zip(merged.Skip(1)), static pair => pair.First.LastOffset + 1 == pair.Second.FirstOffset
                && (pair.First.DeliveryCount, pair.First.DeliveryState) == (pair.Second.DeliveryCount, pair.Second.DeliveryState));
        }
    }

    [Fact]
    public void The_highest_offset_does_not_overflow() => Assert.Equal(
        [new(0, 4, 0, 1), new StateBatch(5, long.MaxValue, 2, 1)], StateBatches.Merge([new(0, long.MaxValue, 0, 1)], [new(5, long.MaxValue, 2, 1)], 0));

    /// <summary>Some end before they begin.</summary>
    private static StateBatch RandomBatch(Random random)
    {
        int first = random.Next(30);
        return new(first, first + random.Next(-2, 8), (sbyte)random.Next(5), (short)random.Next(1, 3));
    }

    private static IEnumerable<(long Offset, short Count, sbyte State)> Offsets(StateBatch[] batches) =>
        from batch in batches
        from offset in Enumerable.Range((int)batch.FirstOffset, (int)Math.Max(batch.LastOffset - batch.FirstOffset + 1, 0))
        select ((long)offset, batch.DeliveryCount, batch.DeliveryState);
}
