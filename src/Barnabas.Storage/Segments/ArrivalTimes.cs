using System.Collections.Immutable;

namespace Barnabas.Storage.Segments;

/// <summary>Searches the <see cref="LogNotes.Arrivals"/> of a log. The default has none. Immutable.</summary>
internal readonly struct ArrivalTimes(ImmutableArray<LogNote> notes)
{
    /// <summary>Returns the last note below an offset, which counts for a segment that ends there.</summary>
    public LogNote? Below(long end)
    {
        ReadOnlySpan<LogNote> all = notes.AsSpan();
        int low = 0;
        for (int high = all.Length; low < high;)
        {
            int middle = (low + high) / 2;
            (low, high) = all[middle].Offset < end ? (middle + 1, high) : (low, middle);
        }

        return low > 0 ? all[low - 1] : null;
    }

    /// <summary>Returns the time in that note, or -1.</summary>
    public long TimeBelow(long end) => Below(end)?.TimeMs ?? -1;
}
