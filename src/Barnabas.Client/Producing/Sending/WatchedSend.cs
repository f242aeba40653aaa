using Barnabas.Client.Records;

namespace Barnabas.Client.Producing.Sending;

/// <summary>A receiver that notes where its record was written, and stands before the record's other receivers.</summary>
internal abstract class WatchedSend
{
    public object? Receiver { get; set; }

    /// <summary>Known once the record is flushed.</summary>
    public int Partition { get; set; } = RecordMetadata.UnknownPartition;

    /// <summary>Known once the record is flushed, unless the broker has not reported it.</summary>
    public long Offset { get; set; } = RecordMetadata.UnknownOffset;
}
