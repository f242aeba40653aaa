namespace Barnabas.WebConsole.Records;

/// <summary>Paces all searches of a node together, so that producers and consumers keep the disks and the processors. Thread-safe.</summary>
internal sealed class ReadBudget(TimeProvider time)
{
    private const double BytesPerSecond = 32 << 20, ShareOfOneCore = 0.1;
    private const int MostSearchesAtOnce = 4;

    /// <summary>How much unused budget is saved up, so that an ordinary page never waits.</summary>
    private static readonly TimeSpan Credit = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly long _began = time.GetTimestamp();
    private TimeSpan _paidUntil = -Credit;

    /// <summary>A search holds a turn while it holds records in memory.</summary>
    public SemaphoreSlim Turns { get; } = new(MostSearchesAtOnce);

    /// <summary>A monotonic clock.</summary>
    public TimeSpan Now => time.GetElapsedTime(_began);

    /// <summary>Waits until the bytes read and the time spent filtering them are paid for.</summary>
    public Task PayAsync(int bytes, TimeSpan work, CancellationToken cancellation)
    {
        lock (_gate)
        {
            var now = Now;
            _paidUntil = Max(_paidUntil, now - Credit) + Max(TimeSpan.FromSeconds(bytes / BytesPerSecond), work / ShareOfOneCore);
            return Task.Delay(Max(_paidUntil - now, TimeSpan.Zero), time, cancellation);
        }
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
