using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// Translates the error of a failed append for a coordinator's clients: retry here later, look for the coordinator again, or give up. Stateless.
/// </summary>
internal static class AppendErrors
{
    public static ErrorCode ToClient(ErrorCode error, ErrorCode ifTooLarge = ErrorCode.UnknownServerError) => error switch
    {
        ErrorCode.UnknownTopicOrPartition or ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.RequestTimedOut => ErrorCode.CoordinatorNotAvailable,
        ErrorCode.NotLeaderOrFollower or ErrorCode.KafkaStorageError => ErrorCode.NotCoordinator,
        ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidFetchSize => ifTooLarge,
        _ => error,
    };
}
