using Barnabas.Protocol.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management.KeptJournals;

/// <summary>A batch in a kept journal file.</summary>
/// <param name="Frame">Its offsets.</param>
/// <param name="Position">Where it was in its segment.</param>
/// <param name="Bytes">The whole batch.</param>
internal sealed record KeptBatch(BatchFrame Frame, int Position, byte[] Bytes)
{
    /// <summary>Whether the partition's log has the same batch at the same offset.</summary>
    public bool IsInLog { get; init; }

    /// <summary>Whether this is a transaction's marker.</summary>
    public bool IsControl => !Frame.IsLegacy && new RecordBatchHeader(Bytes).Attributes.IsControl;

    /// <summary>Without markers. A message of an old format counts as one record.</summary>
    public int Records => this switch
    {
        { Frame.IsLegacy: true } => 1,
        { IsControl: true } => 0,
        _ => new RecordBatchHeader(Bytes).RecordCount,
    };
}
