using Barnabas.Client.Hosting.Health;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Hosting.Tests.Health;

public sealed class ProgressMeterTests
{
    private readonly ProgressMeter _meter = new(TimeSpan.FromSeconds(10));

    [Fact]
    public void Work_stalls_only_if_it_waits_throughout_and_does_not_advance()
    {
        Assert.Empty(Sample(0, ("stuck", 0), ("flows", 0), ("returns", 0)));
        Assert.Empty(Sample(9, ("stuck", 0), ("flows", 1)));
        Assert.Equal(["stuck"], Sample(10, ("stuck", 0), ("flows", 1), ("returns", 0)));
        Assert.Equal(["flows"], Sample(19, ("stuck", 1), ("flows", 1), ("returns", 0)));
    }

    [Fact]
    public void Failures_count_if_several_records_of_a_topic_fail_without_a_success()
    {
        var progress = new HandlerProgress(new ManualTime());
        Fail(7, 7, 7, 7);
        Assert.Empty(progress.Waiting);

        Fail(8, 9);
        progress.OnSucceeded("another");
        Assert.Single(progress.Waiting);

        progress.OnSucceeded("orders");
        Assert.Empty(progress.Waiting);

        void Fail(params int[] offsets) =>
            Array.ForEach(offsets, offset => progress.OnFailed(new TopicPartition("orders", 0), offset, new IOException()));
    }

    private IEnumerable<string> Sample(int second, params (string Name, long Progress)[] waiting) => _meter
        .Sample(waiting.Select(static work => new WaitingWork(work.Name, new Trouble(work.Name), work.Progress)), TimeSpan.FromSeconds(second))
        .Select(static stall => stall.Description);
}
