using System.Text.Json.Serialization;

namespace Barnabas.WebConsole.Records;

/// <summary>The result of one search call: the records found, the unread ranges, the end offsets, and the partitions that could not be read.</summary>
internal sealed record RecordPage(List<FoundRecord> Records, OffsetRange[] Rest, Dictionary<int, long> Ends, long BytesRead, List<string> Gaps)
{
    /// <summary>The filter in words, as it was understood.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Meaning { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UnreadableRecords? Unreadable { get; init; }

    /// <summary>Those of the gaps that no later page can fill, because their records were deleted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<string>? Lost { get; init; }

    /// <summary>Only in a live tail.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Guid? TopicId { get; init; }

    /// <summary>How many records the filter could not judge because it could not read their fields, and the reason for one of them.</summary>
    internal sealed record UnreadableRecords(long Records, string Example);
}
