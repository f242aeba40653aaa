using Barnabas.Broker.Monitoring;

namespace Barnabas.Broker.Tests.Metrics;

public sealed class FlushWindowTests
{
    private static readonly FlushFigures Idle = Slice(syncsPerSecond: 2, syncMs: 19, waitMs: 0, flushes: 0);
    private static readonly FlushFigures Quick = Slice(syncsPerSecond: 2000, syncMs: 0.4, waitMs: 0.7, flushes: 250_000);
    private static readonly FlushFigures Queued = Slice(syncsPerSecond: 50, syncMs: 20, waitMs: 3000);

    private FlushFigures _totals;
    private FlushWindow _window = new(default);

    [Theory]
    [InlineData("a local SSD", 2500, 0.3, 0.5, "None", false)]
    [InlineData("a cloud volume", 1500, 2, 3, "None", false)]
    [InlineData("a Mac", 52, 19, 38, "Latency", false)]
    [InlineData("a Mac on which four rounds overlap", 52, 76, 95, "Latency", false)]
    [InlineData("a Mac that three nodes share", 17, 57, 114, "Latency", false)]
    [InlineData("a slow disk with few writes", 0.2, 400, 400, "Latency", true)]
    [InlineData("a slow disk on which four rounds overlap", 10, 400, 500, "Latency", true)]
    [InlineData("a volume that has just reached its limit", 3000, 2, 60, "Limit", false)]
    [InlineData("a queue in the broker", 120, 8, 900, "Limit", true)]
    [InlineData("a queue in the volume", 120, 530, 600, "Limit", true)]
    [InlineData("a node without CPU", 100, 0.3, 700, "Other", false)]
    public void The_wait_is_traced_to_its_cause(
        string disk, double syncsPerSecond, double syncMs, double waitMs, string cause, bool isProblem)
    {
        Pass(12, Slice(syncsPerSecond, syncMs, waitMs));

        Assert.Equal((disk, cause, isProblem), (disk, $"{_window.Latest.Cause}", _window.Problem is not null));
    }

    [Fact]
    public void A_burst_of_first_writes_is_no_problem_but_stays_visible_for_a_minute()
    {
        for (int slice = 0; slice < 16; slice++)
        {
            Pass(1, slice < 5 ? Queued : Idle);
            Assert.Null(_window.Problem);
            Assert.Equal(3000, _window.Latest.WaitMs);
        }

        Pass(1, Idle);
        Assert.Equal("No write has waited for a flush. A sync takes 19 ms, at 2 syncs a second.", _window.Latest.Describe());
    }

    [Fact]
    public void A_problem_begins_after_half_a_minute_and_outlasts_a_short_relief()
    {
        Pass(12, Quick);
        Pass(6, Queued);
        Assert.Equal(TimeSpan.FromSeconds(30), _window.SlowFor);

        Pass(2, Quick);
        Assert.Equal(
            "Writes wait 3,000 ms for their flush. A sync takes 20 ms, at 50 syncs a second.", _window.Problem?.Describe());

        Pass(1, Quick);
        Assert.Null(_window.Problem);
    }

    private static FlushFigures Slice(double syncsPerSecond, double syncMs, double waitMs, int flushes = 100)
    {
        long syncs = (long)(syncsPerSecond * FlushWindow.SliceSeconds);
        return new FlushFigures(
            TimeSpan.FromSeconds(FlushWindow.SliceSeconds),
            syncs,
            TimeSpan.FromMilliseconds(syncs * syncMs),
            flushes,
            TimeSpan.FromMilliseconds(flushes * waitMs));
    }

    private void Pass(int slices, FlushFigures each)
    {
        for (int i = 0; i < slices; i++)
        {
            _totals += each;
            _window = _window.Until(_totals);
        }
    }
}
