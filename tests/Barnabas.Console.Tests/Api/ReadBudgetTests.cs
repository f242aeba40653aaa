using Barnabas.WebConsole.Records;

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
}
