using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>The response to a heartbeat, and the internal topics that the broker should create with the rights of its sender.</summary>
internal sealed record StreamsHeartbeatResult(StreamsGroupHeartbeatResponse Response, IReadOnlyList<CreateTopicsRequest.CreatableTopic> MissingTopics)
{
    public static StreamsGroupHeartbeatResponse ResponseTo(Refusal refusal) =>
        new() { ErrorCode = refusal.Error, ErrorMessage = WireText.Shorten(refusal.Message) };
}
