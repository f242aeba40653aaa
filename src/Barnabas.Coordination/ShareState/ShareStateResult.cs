using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.ShareState;

/// <summary>The outcome of an operation on the state of one share partition. Only reads and summaries set the properties.</summary>
internal sealed record ShareStateResult(ErrorCode Error, string? Message = null)
{
    public static ShareStateResult Success { get; } = new(ErrorCode.None);

    public int StateEpoch { get; init; }

    /// <summary>Only in a summary.</summary>
    public int LeaderEpoch { get; init; }

    /// <summary>-1 until a leader has chosen where the group starts.</summary>
    public long StartOffset { get; init; } = -1;

    /// <summary>Only in a summary: the number of finished records at or above the start offset, or -1 if unknown.</summary>
    public int DeliveryCompleteCount { get; init; } = -1;

    /// <summary>Only in a read: ascending and disjoint. Offsets between two batches were in flight, and must be delivered again.</summary>
    public IReadOnlyList<StateBatch> Batches { get; init; } = [];

    /// <summary>A failure with the error code's standard message.</summary>
    public static ShareStateResult Of(ErrorCode error) => new(error, error.Facts.Message);
}
