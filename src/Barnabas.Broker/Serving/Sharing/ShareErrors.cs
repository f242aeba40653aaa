using Barnabas.Coordination.ShareState;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Sharing;

/// <summary>The errors that share consumers get for a partition. Stateless.</summary>
internal static class ShareErrors
{
    public static ApiError NotLeader => Of(ErrorCode.NotLeaderOrFollower);

    public static ApiError NothingHeld =>
        new(ErrorCode.InvalidRecordState, "The member holds no records of this partition. Its session has ended, or the leader has changed.");

    public static ApiError Unconfirmed =>
        new(ErrorCode.CoordinatorNotAvailable, "The share coordinator has not confirmed the acknowledgements in time.");

    public static ApiError Of(ErrorCode error) => error == ErrorCode.None ? default : new(error, error.Facts.Message);

    /// <summary>Whether the coordinator may accept the same request later. Otherwise the state in memory no longer counts.</summary>
    public static bool IsTransient(ErrorCode error) =>
        error is not (ErrorCode.FencedLeaderEpoch or ErrorCode.FencedStateEpoch or ErrorCode.InvalidRequest or ErrorCode.UnknownTopicOrPartition);

    /// <summary>Translates the share coordinator's error for an acknowledgement, as Apache Kafka does.</summary>
    public static ApiError OfWrite(ShareStateResult result) => new(
        result.Error switch
        {
            ErrorCode.None or ErrorCode.UnknownTopicOrPartition => result.Error,
            ErrorCode.FencedLeaderEpoch or ErrorCode.FencedStateEpoch => ErrorCode.NotLeaderOrFollower,
            ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress => ErrorCode.CoordinatorNotAvailable,
            _ => ErrorCode.UnknownServerError,
        },
        result.Message);

    /// <summary>The same for a fetch. Java's consumer would throw COORDINATOR_NOT_AVAILABLE at the application, so it gets an error that it retries.</summary>
    public static ApiError OfLoad(ShareStateResult result) => OfWrite(result) switch
    {
        // The search for the start offset has failed in the object store.
        _ when result.Error == ErrorCode.ReplicaNotAvailable => new(result.Error, result.Message),
        { Code: ErrorCode.CoordinatorNotAvailable } =>
            new(ErrorCode.NotLeaderOrFollower, "The leader cannot reach the share coordinator. Try again."),
        var error => error,
    };
}
