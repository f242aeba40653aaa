namespace Barnabas.Storage.Records;

/// <summary>The special timestamps of ListOffsets, each of which stands for a position in the log.</summary>
internal static class ListOffsetsTimestamp
{
    public const long Latest = -1;
    public const long Earliest = -2;
    public const long MaxTimestamp = -3;
    public const long EarliestLocal = -4;
    public const long LatestTiered = -5;
    public const long EarliestPendingUpload = -6;
}
