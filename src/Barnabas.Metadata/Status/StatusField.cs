using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Status;

/// <summary>Carries a status query and its reply in DescribeCluster. Stateless.</summary>
internal static class StatusField
{
    public static DescribeClusterRequest RequestOf(StatusQuery query) =>
        new() { UnknownTaggedFields = [ExtensionField.Of(ExtensionTags.Status, query)] };

    /// <summary>Returns null if the node runs Apache Kafka.</summary>
    public static StatusReply? ReplyIn(DescribeClusterResponse response) =>
        ExtensionField.Find<StatusReply>(ExtensionTags.Status, response.UnknownTaggedFields);

    /// <summary>Returns null for -1, and for a number that is not a date.</summary>
    public static long? TimeOf(long sentMs) => sentMs >= 0 && sentMs < DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? sentMs : null;
}
