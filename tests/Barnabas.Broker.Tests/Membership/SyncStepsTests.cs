using Barnabas.Storage.Disk.Watching;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Membership;

/// <summary>The figure by which the controller and the leaders tell a queue from a slow disk.</summary>
public sealed class SyncStepsTests
{
    private readonly ManualTime _time = new();
    private readonly SyncSteps _steps;

    public SyncStepsTests() => _steps = new SyncSteps(_time);

    [Fact]
    public void Neither_a_queue_nor_a_pause_lengthens_the_step_of_a_serial_drive()
    {
        _steps.Begin().Dispose();
        Pass(5000);

        foreach (SyncSteps.Scope sync in Begin(64))
        {
            Pass(20);
            sync.Dispose();
        }

        Pass(5000);
        Assert.Equal(20, _steps.TakeSample()?.TotalMilliseconds);
        Assert.Null(_steps.TakeSample());
        Assert.Equal(20, _steps.Recent?.TotalMilliseconds);
    }

    [Fact]
    public void Syncs_that_hang_lengthen_the_step_before_they_return()
    {
        Begin(64);
        Pass(3000);

        Assert.Equal(3000, _steps.Recent?.TotalMilliseconds);
        Assert.Equal(3000, _steps.TakeSample()?.TotalMilliseconds);
    }

    [Fact]
    public void A_sync_that_hangs_counts_although_later_ones_return()
    {
        _steps.Begin();
        for (int i = 0; i < 100; i++)
        {
            using SyncSteps.Scope sync = _steps.Begin();
            Pass(10);
        }

        Assert.Equal(1000, _steps.TakeSample()?.TotalMilliseconds);
    }

    private SyncSteps.Scope[] Begin(int count) => [.. Enumerable.Range(0, count).Select(_ => _steps.Begin())];

    private void Pass(int milliseconds) => _time.Advance(TimeSpan.FromMilliseconds(milliseconds));
}
