namespace Barnabas.WebConsole.Records;

/// <summary>A log can be read only forwards, so a step backwards reads a window below the last one. Stateless.</summary>
internal static class BackwardStep
{
    private const int WindowBytes = 2 << 20, WindowGrowth = 4;

    /// <summary>Returns false if the window is too large. The caller then forgets the records that it has seen.</summary>
    /// <param name="reader">The partition's reader.</param>
    /// <param name="unread">Afterwards it ends where the kept records begin, and has the size of the next window.</param>
    /// <param name="visit">Gets the window's records in offset order.</param>
    /// <param name="keptFrom">Called after the last record: the offset below which the caller has dropped records, if it has.</param>
    public static bool TryRead(PartitionReader reader, ref OffsetRange unread, PartitionReader.Visitor visit, Func<long?> keptFrom)
    {
        long low = Math.Max(unread.Low, unread.High - Math.Max(unread.Window, 1));
        long before = reader.BytesRead;
        for (long next = low; next < unread.High; next = reader.Read(next, unread.High, visit))
        {
            if (reader.BytesRead - before > WindowGrowth * WindowBytes)
            {
                // The window grew over a gap that compaction left, and has now reached dense records.
                unread = unread with { Window = (int)((unread.High - next) / WindowGrowth) };
                return false;
            }
        }

        long high = keptFrom() ?? low;
        double growth = Math.Min(WindowGrowth, WindowBytes / (reader.BytesRead - before + 1.0));
        unread = unread with { High = high, Window = int.CreateSaturating((unread.High - high) * growth) };
        return true;
    }
}
