using Barnabas.Protocol.Errors;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Journaling;

/// <summary>A round of two logs, while an append to the first log waits for the disk.</summary>
public sealed class SlowAppendTests : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(20);

    private readonly JournalBench _bench = JournalBench.Busy();
    private readonly ManualResetEventSlim _isWriting = new();
    private readonly ManualResetEventSlim _mayEnd = new();
    private Thread? _appender;

    public void Dispose()
    {
        _isWriting.Dispose();
        _mayEnd.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_slow_append_delays_only_the_flush_of_its_own_log(bool beginsDuringRound)
    {
        Task<ErrorCode> busy = JournalBench.BeginWrite(_bench.Logs[0]);
        Task<ErrorCode> other = JournalBench.BeginWrite(_bench.Logs[1]);
        if (beginsDuringRound)
        {
            _bench.Disk.BeforeSync = _ => BeginSlowAppend();
        }
        else
        {
            BeginSlowAppend();
        }

        _bench.RunOneFlush();

        Assert.Equal(ErrorCode.None, JournalBench.ResultOf(other));
        Assert.False(busy.IsCompleted);
        _mayEnd.Set();
        _appender!.Join();
        _bench.RunFlushes();
        Assert.Equal(ErrorCode.None, JournalBench.ResultOf(busy));
        _bench.Write(_bench.Logs[..2]);
        _bench.AssertPowerCutLosesNothing();
    }

    private void BeginSlowAppend()
    {
        _bench.Disk.BeforeSync = null;
        _bench.Disk.BeforeWrite = () =>
        {
            _bench.Disk.BeforeWrite = null;
            _isWriting.Set();
            _mayEnd.Wait(Bound);
        };
        _appender = new Thread(() => _bench.Logs[0].AppendAsLeader(Batch.Of(valueSize: 10, prefix: "slow"), 0));
        _appender.Start();
        Assert.True(_isWriting.Wait(Bound));
        _bench.Clock.Advance(TimeSpan.FromMilliseconds(100));
    }
}
