using System.Globalization;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.ShareState;

/// <summary>Identifies a share partition: one topic partition as one share group consumes it.</summary>
internal readonly record struct SharePartitionKey(string GroupId, Guid TopicId, int Partition)
{
    /// <summary>Parses the form of <see cref="ToString"/>. The group id may contain colons.</summary>
    public static bool TryParse(string text, out SharePartitionKey key)
    {
        int last = text.LastIndexOf(':');
        int first = last > 0 ? text.LastIndexOf(':', last - 1) : -1;
        key = default;
        if (first < 0
            || text.AsSpan(0, first).IsWhiteSpace()
            || !KafkaUuid.TryParse(text.AsSpan((first + 1)..last), out var topicId)
            || !int.TryParse(text.AsSpan(last + 1), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int partition))
        {
            return false;
        }

        key = new(text[..first], topicId, partition);
        return true;
    }

    /// <summary>The key in FindCoordinator, <c>group:topicId:partition</c>. Its hash selects the partition of <c>__share_group_state</c>.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{GroupId}:{KafkaUuid.ToText(TopicId)}:{Partition}");
}
