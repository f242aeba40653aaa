using Barnabas.Broker.Metrics;

namespace Barnabas.Broker.Tests.Metrics;

public sealed class RankingTests
{
    [Theory]
    [InlineData(0, 5, 10)]
    [InlineData(5, 5, 10)]
    [InlineData(6, 5, 10)]
    [InlineData(1000, 1, 1000)]
    [InlineData(1000, 70, 1)]
    [InlineData(1000, 70, 3)]
    [InlineData(1000, 70, 100_000)]
    public void Chosen_items_are_those_that_a_stable_sort_puts_first(int count, int limit, int distinctRanks)
    {
        var random = new Random(count + limit);
        (int Index, long Rank)[] items = [.. Enumerable.Range(0, count).Select(index => (index, random.Next(distinctRanks) - 1L))];

        var chosen = Ranking.Highest(items, static item => item.Rank, limit, out int leftOut);

        Assert.Equal(items.OrderByDescending(static item => item.Rank).Take(limit).Order(), chosen);
        Assert.Equal(Math.Max(count - limit, 0), leftOut);
    }
}
