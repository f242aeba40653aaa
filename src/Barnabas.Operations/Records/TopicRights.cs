using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;

namespace Barnabas.Operations.Records;

/// <summary>Brokers log each request that they deny, so a command makes an optional one only if it may succeed. Stateless.</summary>
internal static class TopicRights
{
    /// <summary>False if the operations were not requested, or lack Describe and so cannot be the real ones.</summary>
    public static bool Denies(this TopicDescription topic, AclOperation operation) =>
        topic.AuthorizedOperations is { } allowed && allowed.Contains(AclOperation.Describe) && !allowed.Contains(operation);
}
