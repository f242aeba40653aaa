using Barnabas.Memory;

namespace Barnabas.Protocol.Records.Walking;

/// <summary>How a <see cref="RecordWalk"/> treats a compressed batch.</summary>
/// <param name="MaxBytes">The size limit of the decompressed records.</param>
internal readonly record struct WalkOptions(int MaxBytes)
{
    /// <summary><c>max.decompressed.message.bytes</c>. A larger record is refused before it is decompressed.</summary>
    public int MaxRecordBytes { get; init; } = int.MaxValue;

    /// <summary>The names of the headers that an abridged record keeps.</summary>
    public byte[][] KeptHeaders { get; init; } = [];

    /// <summary>Refuses the compressed streams that Apache Kafka refuses, with its error. Stored batches need not pass that.</summary>
    public bool IsStrict { get; init; }

    /// <summary>Counts unusually large blocks and windows. Null for stored batches, which must stay readable.</summary>
    public MemoryBudget? Memory { get; init; }
}
