using Barnabas.Client.Errors;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>Why some rows of a batch cannot be sent, while others may.</summary>
/// <param name="Error">The error of the first suspect.</param>
/// <param name="Suspects">The rows that may have caused it, in order. If there are none, the batch is tried again.</param>
internal sealed record BatchFailure(KafkaException Error, List<OutboxRow> Suspects)
{
    /// <summary>The rows that are known to be refused for good, in order, so that they need not be searched for.</summary>
    public List<(OutboxRow Row, KafkaException Error)> Refused { get; init; } = [];

    /// <summary>Whether an error refuses a record for good, as opposed to its topic for now.</summary>
    public static bool IsAboutRecord(ErrorCode code) => code is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge
        or ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp or ErrorCode.InvalidPartitions or ErrorCode.InvalidTopicException;
}
