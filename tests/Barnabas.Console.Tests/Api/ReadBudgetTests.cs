using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class ReadBudgetTests
{
    [Theory]
    [InlineData(4 << 20, 0)]
    [InlineData(0, 25)]
    public async Task Searches_share_one_budget_of_bytes_and_of_work(int bytes, int workMs)
    {
        var budget = new ReadBudget(TimeProvider.System);
        var ends = await Task.WhenAll(budget.RunAsync(Search, default), budget.RunAsync(Search, default));
        Assert.InRange(ends.Max().TotalSeconds, 0.45, double.MaxValue);

        TimeSpan Search()
        {
            budget.Pay(bytes, TimeSpan.FromMilliseconds(workMs), default);
            return budget.Now;
        }
    }

    [Fact]
    public async Task Writes_to_any_topic_are_noticed_once()
    {
        await using var site = await Site.StartAsync();
        var watch = new WriteWatch();
        Assert.False(watch.SeesWrites(site.Cluster.Broker));

        await site.FillAsync("orders", 1, 1, Shop.Order);

        Assert.True(watch.SeesWrites(site.Cluster.Broker));
        Assert.False(watch.SeesWrites(site.Cluster.Broker));
    }
}
