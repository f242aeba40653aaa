namespace Barnabas.Metadata.Balancing;

/// <summary>
/// The recent course of one move. It gains only if less is left to copy, because writes may add more than it copies.
/// Pure, and owned by a <see cref="MoveWatch"/>.
/// </summary>
internal sealed class MoveTrend
{
    public const long StallMs = 600_000;

    /// <summary>Long enough to span the pauses of a throttled copy, and a burst of writes.</summary>
    private const long BehindMs = 30_000;
    private const long RecentMs = 10_000;
    private const long SampleMs = 2000;

    private readonly List<Sample> _samples = [];
    private Sample? _now;

    /// <summary>Whether it has gained nothing in half a minute.</summary>
    public bool IsBehind => HasNotGainedIn(BehindMs);

    public bool IsStalled => IsBehind && HasNotGainedIn(StallMs);

    /// <summary>The partition's mean write rate, or the recent one if that is higher.</summary>
    public long BytesPerSecond => Math.Max(RateIn(BehindMs), RateIn(RecentMs));

    public void Add(long nowMs, long bytesLeft, long bytesPerSecond)
    {
        long written = _now is null ? 0 : _now.Written + (bytesPerSecond * (nowMs - _now.AtMs) / 1000);
        _now = new Sample(nowMs, bytesLeft, written);
        if (_samples.Count == 0 || nowMs - _samples[^1].AtMs >= SampleMs)
        {
            _samples.Add(_now);
        }

        while (_samples is [_, var second, ..] && nowMs - second.AtMs >= StallMs)
        {
            _samples.RemoveAt(0);
        }
    }

    private bool HasNotGainedIn(long spanMs) => Ago(spanMs) is { } then && _now!.Left >= then.Left;

    private long RateIn(long spanMs) =>
        Ago(spanMs) is { } then ? (_now!.Written - then.Written) * 1000 / (_now.AtMs - then.AtMs) : 0;

    private Sample? Ago(long spanMs) => _samples.FindLast(sample => _now!.AtMs - sample.AtMs >= spanMs);

    private sealed record Sample(long AtMs, long Left, long Written);
}
