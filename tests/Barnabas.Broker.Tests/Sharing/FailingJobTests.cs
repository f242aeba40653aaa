using Barnabas.Memory;
using static Barnabas.Coordination.Sharing.AcknowledgeType;

namespace Barnabas.Broker.Tests.Sharing;

/// <summary>What the leader of a partition keeps in memory for the jobs that wait for another delivery.</summary>
public sealed class FailingJobTests : IDisposable
{
    private const int MinuteMs = 60_000;

    private readonly SharingBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task New_jobs_wait_while_the_budget_has_no_room_for_more_failed_ones()
    {
        const int Failed = 64;
        _bench.ConfigureOnly();
        _bench.Append(2 * Failed);
        var member = _bench.Member("a");
        await member.FetchAsync(2 * Failed);
        MemoryLease others = _bench.Memory.Open("others", MemoryUse.ShareSessions);
        others.ForceGrow(_bench.Memory.LimitOf(BudgetPool.State));
        for (int offset = 0; offset < 2 * Failed; offset++)
        {
            await member.AcknowledgeAsync(offset, offset, offset % 2 == 0 ? Release : Accept);
        }

        _bench.Append(1);
        Assert.Equal(("", true), (await member.FetchAsync(), _bench.Status.IsCrowded));

        others.Dispose();
        Assert.Equal(("128-128#1", false), (await member.FetchAsync(), _bench.Status.IsCrowded));
        Assert.Contains(_bench.Memory.Holdings(), static held => held.Owner == MemoryOwners.Node);

        _bench.Leaders.Stop();
        Assert.DoesNotContain(_bench.Memory.Holdings(), static held => held.Owner == MemoryOwners.Node);
    }

    [Fact]
    public async Task A_job_that_keeps_failing_is_reported_for_an_hour_after_the_last_member_has_gone()
    {
        await FailThreeTimesAndLeaveAsync();

        _bench.AdvanceMs(59 * MinuteMs);
        Assert.Equal((1L, 59L * MinuteMs), (_bench.Status.Failing, _bench.Status.FailingMs));

        _bench.AdvanceMs(MinuteMs);
        await Wait.UntilAsync(() => Task.FromResult(_bench.Leaders.Describe(null).Count == 0));
    }

    [Fact]
    public async Task The_report_ends_within_a_minute_of_a_reset()
    {
        await FailThreeTimesAndLeaveAsync();
        Assert.Equal(1, _bench.Status.Failing);

        _bench.Reset(1);
        _bench.AdvanceMs(MinuteMs);

        await Wait.UntilAsync(() => Task.FromResult(_bench.Leaders.Describe(null).Count == 0));
    }

    private async Task FailThreeTimesAndLeaveAsync()
    {
        _bench.Append(1);
        var member = _bench.Member("a");
        for (int count = 1; count < 3; count++)
        {
            await member.FetchAsync();
            await member.AcknowledgeAsync(0, 0, Release);
        }

        Assert.Equal("0-0#3", await member.FetchAsync());
        await member.CloseAsync();
    }
}
