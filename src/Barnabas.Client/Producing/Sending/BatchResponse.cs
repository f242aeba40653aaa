using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Producing.Sending;

/// <summary>A broker's response for one batch, or the error that took its place. Immutable.</summary>
internal readonly record struct BatchResponse(ErrorCode Error)
{
    public BatchResponse(ProduceResponse.PartitionProduceResponse answer)
        : this(answer.ErrorCode)
    {
        BaseOffset = answer.BaseOffset;
        LogAppendTimeMs = answer.LogAppendTimeMs;
        Message = answer.ErrorMessage;
        RecordErrors = answer.RecordErrors;
    }

    public long BaseOffset { get; init; } = -1;

    public long LogAppendTimeMs { get; init; } = -1;

    public string? Message { get; init; }

    public List<ProduceResponse.BatchIndexAndErrorMessage>? RecordErrors { get; init; }

    /// <summary>Whether the batch was never sent, so that this does not count as an attempt.</summary>
    public bool IsUnsent { get; init; }
}
