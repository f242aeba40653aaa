using Barnabas.Protocol.Diagnostics;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Background;

public sealed class OnceAMinuteTests
{
    [Fact]
    public void Refused_calls_do_not_postpone_the_next_warning()
    {
        var time = new ManualTime();
        var warnings = new OnceAMinute(time);
        Assert.True(warnings.TryPass());

        time.Advance(TimeSpan.FromSeconds(59));
        Assert.False(warnings.TryPass());

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(warnings.TryPass());
        Assert.False(warnings.TryPass());
    }
}
