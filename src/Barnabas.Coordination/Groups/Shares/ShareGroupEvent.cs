using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>The events that only share groups have. Those of their members are the same as in consumer groups.</summary>
internal static class ShareGroupEvent
{
    public sealed record Initialized(string Group, int Partitions, int Epoch) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"initialized the share state of {Partitions} partitions in epoch {Epoch}";
    }

    public sealed record NotInitialized(string Group, int Partitions, ErrorCode Error, int DelayMs) : GroupEvent(Group, LogLevel.Warning)
    {
        public override string Text =>
            $"cannot assign {Partitions} partitions, because their share state could not be initialized ({Error}); retrying in {DelayMs} ms. "
            + "Check that __share_group_state exists and has enough in-sync replicas";
    }

    public sealed record OffsetsAltered(string Group, int Partitions) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"the start offsets of {Partitions} partitions were altered";
    }

    public sealed record StateDeleted(string Group, int Topics) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"deleted the share state of {Topics} topics";
    }
}
