namespace Barnabas.Protocol.Records;

/// <summary>The reason why bytes are not an acceptable v2 record batch.</summary>
internal enum RecordBatchFault : byte
{
    None = 0,

    /// <summary>The bytes end within the header or the batch.</summary>
    Incomplete,

    /// <summary>The batch length is smaller than a header or so large that the size overflows.</summary>
    InvalidLength,

    /// <summary>The bytes are a message set of format 0 or 1.</summary>
    LegacyMagic,

    /// <summary>The format does not exist, or not yet.</summary>
    UnknownMagic,

    CrcMismatch,

    UnknownCodec,

    /// <summary>The base offset or the last offset is negative, or they are in the wrong order.</summary>
    InvalidOffsetRange,

    /// <summary>The record count is negative, larger than the offsets allow, or larger than the bytes could hold.</summary>
    InvalidRecordCount,

    /// <summary>A produced batch contains no records.</summary>
    Empty,

    /// <summary>In a produced batch, the record count differs from the number of offsets.</summary>
    CountDiffersFromOffsets,

    /// <summary>A producer sent a control batch, which only brokers may write.</summary>
    ControlBatch,

    /// <summary>A produced batch has a producer id but no base sequence.</summary>
    MissingSequence,

    /// <summary>A produced batch does not start at offset 0.</summary>
    NonZeroBaseOffset,
}
