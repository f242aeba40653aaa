using Barnabas.Operations.Decoding;
using Barnabas.Operations.Records;

namespace Barnabas.WebConsole.Records;

/// <summary>Which records a page shows.</summary>
internal sealed record RecordQuery
{
    internal enum Origin
    {
        Newest,
        Oldest,
        Offset,
        Time,
    }

    public Origin From { get; init; }

    /// <summary>The offset, or the time in milliseconds since 1970.</summary>
    public long At { get; init; }

    /// <summary>Records from this time on are left out, in milliseconds since 1970.</summary>
    public long? Until { get; init; }

    public int? Partition { get; init; }

    /// <summary>See <see cref="Operations.Filters.RecordFilter"/>.</summary>
    public string Filter { get; set; } = "";

    /// <summary>In a dead-letter topic: leaves out the records that no redrive would take.</summary>
    public bool OnlyWaiting { get; init; }

    /// <summary>Asks for large pages, so that a download keeps up with a topic that is being written.</summary>
    public bool IsBulk { get; init; }

    /// <summary>Whether the beginning of each key, value and header is enough.</summary>
    public bool Preview { get; init; }

    /// <summary>Decodes the keys of the records that are found. Filters do not use it.</summary>
    public PastedSchema? PastedKeySchema { get; init; }

    public PastedSchema? PastedValueSchema { get; init; }

    /// <summary>What the previous page left unread.</summary>
    public OffsetRange[]? Rest { get; init; }

    /// <summary>For the latest values: the <see cref="SeenKeys"/> of the previous page.</summary>
    public byte[]? Seen { get; init; }

    /// <summary>For a live tail: the end of each partition at the previous call.</summary>
    public Dictionary<int, long>? After { get; init; }

    /// <summary>For a live tail: the topic to which <see cref="After"/> belongs.</summary>
    public Guid? TopicId { get; init; }

    /// <summary>Adds <see cref="FoundRecord.Export"/> to each record that is not a preview.</summary>
    public ExportFormats? Export { get; init; }

    internal long FirstOffset => From == Origin.Offset ? At : 0;

    /// <summary>A tail that goes on may fill the whole list of the page.</summary>
    internal int PageSize => this switch
    {
        { After: not null } => RecordSearch.TailSize,
        { IsBulk: true } => RecordSearch.BulkSize,
        _ => RecordSearch.PageSize,
    };

    /// <summary>Timestamps need not ascend, so offsets alone cannot tell whether a record is within the times of the query.</summary>
    public bool Covers(long timestamp) => new TimeSlice(From == Origin.Time ? At : null, Until).Covers(timestamp);

    /// <summary>Null detects the format.</summary>
    internal sealed record ExportFormats(Format? Key = null, Format? Value = null);

    internal sealed record Format(string Name, string? Encoding = null);
}
