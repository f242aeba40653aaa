using Barnabas.Testing.Time;
using Barnabas.Threading;
using Barnabas.WebConsole.Records;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class ReadBudgetTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(4 << 20, 0)]
    [InlineData(0, 0.25)]
    public async Task Searches_share_one_budget_of_bytes_and_of_work(int bytes, double seconds)
    {
        var budget = new ReadBudget(_time);
        await ChargeAsync(budget, "alice", bytes, seconds);
        Assert.Equal(0.48, await ChargeAsync(budget, "bob", bytes, seconds), 0.001);
    }

    [Fact]
    public async Task The_debt_of_an_abandoned_search_stays_with_its_user()
    {
        var budget = new ReadBudget(_time);
        await ChargeAsync(budget, "alice", 0, 600);
        Task[] again = [.. Enumerable.Range(0, 30).Select(_ => ChargeAsync(budget, "alice", 0, 0))];

        Assert.Equal(1, await ChargeAsync(budget, "bob", 0, 0));
        Assert.DoesNotContain(again, static search => search.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(600));
        await Task.WhenAll(again);
    }

    [Fact]
    public async Task A_console_without_a_broker_never_waits() =>
        Assert.Equal(0, await ChargeAsync(new ReadBudget(_time, isThrottled: false), "alice", 1 << 30, 600));

    [Fact]
    public async Task Work_is_the_processor_time_of_one_thread()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows charges elapsed time.");
        var used = await new ReadBudget(_time).RunAsync("alice", static () => ThreadClock.Used, default);
        Assert.InRange(used!.Value, TimeSpan.FromTicks(1), Environment.CpuUsage.TotalTime / 2);
    }

    private static Task<double> ChargeAsync(ReadBudget budget, string user, int bytes, double seconds) => budget.RunAsync(
        user, () => budget.Charge(user, bytes, TimeSpan.FromSeconds(seconds * ReadBudget.Cores)).TotalSeconds, default);
}
