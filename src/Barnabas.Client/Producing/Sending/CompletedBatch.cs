using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Producing.Sending;

/// <summary>A batch whose outcome is to be reported for each of its records.</summary>
/// <param name="Batch">The batch.</param>
/// <param name="BaseOffset">The offset of the first record; -1 if unknown.</param>
/// <param name="LogAppendTimeMs">The timestamp that the broker assigned to the records; -1 if they keep their own.</param>
/// <param name="Error">Why the batch failed; null if it was written.</param>
/// <param name="RecordErrors">The records that the broker rejected; all others in the batch failed because of them.</param>
internal readonly record struct CompletedBatch(
    ProducerBatch Batch,
    long BaseOffset = -1,
    long LogAppendTimeMs = -1,
    KafkaException? Error = null,
    List<ProduceResponse.BatchIndexAndErrorMessage>? RecordErrors = null)
{
    /// <summary>Whether the batch can be reused after the report; otherwise its response may still arrive.</summary>
    public bool IsReleased { get; init; }
}
