using System.Runtime.InteropServices;
using Barnabas.Testing.Time;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Tests.Running;

public sealed class StopRequestTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void A_signal_that_comes_twice_at_once_is_one_request()
    {
        var request = new StopRequest(_time);
        Assert.Null(request.ExitCode);
        Assert.True(request.Take(PosixSignal.SIGTERM));
        _time.Advance(TimeSpan.FromMilliseconds(100));
        Assert.True(request.Take(PosixSignal.SIGTERM));
        Assert.Equal(143, request.ExitCode);
    }

    [Fact]
    public void A_session_that_hangs_up_twice_does_not_cut_the_cleanup_short()
    {
        var request = new StopRequest(_time);
        Assert.True(request.Take(PosixSignal.SIGHUP));
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.True(request.Take(PosixSignal.SIGHUP));
        Assert.False(request.Take(PosixSignal.SIGTERM));
        Assert.Equal(129, request.ExitCode);
    }

    [Fact]
    public void Who_asks_again_later_wants_the_end_at_once()
    {
        var request = new StopRequest(_time);
        Assert.True(request.Take(PosixSignal.SIGINT));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(request.Take(PosixSignal.SIGINT));
        Assert.Equal(130, request.ExitCode);
    }
}
