using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.WebConsole.Serving;

/// <summary>Names the right that a refused call needs, because the brokers only say that it was refused. Stateless.</summary>
internal static class NeededRights
{
    public static bool IsDenial(KafkaException failure) =>
        failure.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed;

    /// <summary>Continues "This needs". Null for a route that explains its refusals itself.</summary>
    public static string? Of(string route) => route switch
    {
        "POST /topic" => "Create on the topic or on the cluster",
        "DELETE /topic" => "Delete on the topic or on the cluster",
        "DELETE /topic/records" => "Delete on the topic",
        "PUT /topic/partitions" => "Alter on the topic",
        "GET /topic/config" => "DescribeConfigs on the topic",
        "PUT /topic/config" => "AlterConfigs on the topic",
        "DELETE /group" => "Delete on the group",
        "PUT /group/offsets" or "PUT /queue/offsets" => "Read on the group and on the topic",
        "DELETE /group/offsets" or "DELETE /queue/offsets" => "Delete on the group, and Read on the topic",
        "GET /acls" or "GET /users" => "Describe on the cluster",
        "POST /acls" or "DELETE /acls" or "PUT /users" or "POST /cluster/moves" => "Alter on the cluster",
        "GET /quotas" or "GET /broker/config" => "DescribeConfigs on the cluster",
        "PUT /quotas" or "PUT /broker/config" => "AlterConfigs on the cluster",
        "GET /cluster/balance" => "Describe and DescribeConfigs on the cluster and on the topics",
        "POST /cluster/balance" or "DELETE /cluster/balance" or "POST /cluster/finish" or "POST /cluster/drain" =>
            "Alter and AlterConfigs on the cluster, and Describe and AlterConfigs on the topics",
        _ => null,
    };
}
