using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>The failures that may pass without a change to the application or its records. A hosted consumer retries them without limit. Stateless.</summary>
internal static class TransientFailures
{
    public static bool Includes(Exception failure) => failure is KafkaException { IsFatal: false } known && known switch
    {
        // Kafka lists this error as retriable, but it is about the bytes of a record, which stay the same.
        { Code: ErrorCode.CorruptMessage } => false,
        { IsRetriable: true } or KafkaAuthenticationException or DeserializerMemoryException => true,
        _ => IsRefusedAccess(known.Code) || IsRebalance(known.Code) || (known is TransactionException && IsFailover(known.Code)),
    };

    /// <summary>Credentials are rotated, and ACLs may arrive after the deployment that needs them.</summary>
    private static bool IsRefusedAccess(ErrorCode code) =>
        code is ErrorCode.SaslAuthenticationFailed or ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed;

    private static bool IsRebalance(ErrorCode code) => code is ErrorCode.RebalanceInProgress or ErrorCode.IllegalGeneration or ErrorCode.UnknownMemberId
        or ErrorCode.StaleMemberEpoch or ErrorCode.FencedMemberEpoch or ErrorCode.UnreleasedInstanceId or ErrorCode.GroupMaxSizeReached;

    /// <summary>An abort gives the producer a new epoch, which clears these errors. If the consumer is fenced, its next poll fails.</summary>
    private static bool IsFailover(ErrorCode code) => code is ErrorCode.TransactionAbortable or ErrorCode.ConcurrentTransactions or ErrorCode.InvalidTxnState
        or ErrorCode.InvalidProducerEpoch or ErrorCode.InvalidProducerIdMapping or ErrorCode.UnknownProducerId or ErrorCode.OutOfOrderSequenceNumber
        or ErrorCode.FencedInstanceId or ErrorCode.GroupIdNotFound;
}
