using System.Globalization;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.ShareState;

/// <summary>Identifies a share partition: one topic partition as one share group consumes it.</summary>
internal readonly record struct SharePartitionKey(string GroupId, Guid TopicId, int Partition)
{
    /// <summary>The key in FindCoordinator, <c>group:topicId:partition</c>. Its hash selects the partition of <c>__share_group_state</c>.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{GroupId}:{KafkaUuid.ToText(TopicId)}:{Partition}");
}
