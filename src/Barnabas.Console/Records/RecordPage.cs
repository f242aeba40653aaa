namespace Barnabas.WebConsole.Records;

/// <summary>The result of one search call: the records found, the unread ranges, the end offsets, and the partitions that could not be read.</summary>
internal sealed record RecordPage(List<FoundRecord> Records, OffsetRange[] Rest, Dictionary<int, long> Ends, long BytesRead, List<string> Gaps);
