using Barnabas.Client;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Tools.Mirroring.Clusters;

/// <summary>Words errors so that they name the cluster, the resource and a missing right. Stateless.</summary>
internal static class ClusterErrors
{
    /// <param name="cluster">Where it failed.</param>
    /// <param name="action">What failed, such as "read the topic orders".</param>
    /// <param name="right">What the action needs on its resource.</param>
    /// <param name="code">The error.</param>
    /// <param name="message">What the cluster or the client said.</param>
    public static KafkaException Error(this IMirrorSource cluster, string action, string right, ErrorCode code, string? message = null)
    {
        bool isDenied = code is ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed;
        string reason = isDenied ? $"the user needs {right}" : (message ?? ErrorTable.Get(code).Message).TrimEnd('.');
        return new KafkaException(code, $"Cannot {action} in {cluster.Name}: {reason}.");
    }

    public static KafkaException Error(this IMirrorSource cluster, string action, string right, KafkaException cause) =>
        cluster.Error(action, right, cause.Code, cause.Message);

    public static KafkaException ReadError(this IMirrorSource cluster, string topic, ErrorCode code, string? message = null) =>
        cluster.Error($"read the topic {topic}", "READ on it", code, message);

    public static KafkaException NoLeader(this IMirrorSource cluster, TopicPartition partition) =>
        cluster.ReadError(partition.Topic, ErrorCode.LeaderNotAvailable, $"partition {partition.Partition} has no leader");

    public static KafkaException WriteError(this IMirrorDestination cluster, string topic, CopyResult result) =>
        cluster.Error($"write the topic {topic}", "WRITE and ALTER_CONFIGS on it", result.Error, result.Message);
}
