namespace Barnabas.Protocol.Diagnostics;

/// <summary>Keeps a warning about a lasting condition from flooding the log. Thread-safe.</summary>
internal sealed class OnceAMinute(TimeProvider time)
{
    private const long Never = long.MinValue;

    private long _last = Never;

    /// <summary>Returns true for the first call, and then for the first that comes a minute or more after that.</summary>
    public bool TryPass()
    {
        long last = Volatile.Read(ref _last);
        long now = time.GetTimestamp();
        bool isDue = last == Never || time.GetElapsedTime(last, now) >= TimeSpan.FromMinutes(1);
        return isDue && Interlocked.CompareExchange(ref _last, now, last) == last;
    }
}
