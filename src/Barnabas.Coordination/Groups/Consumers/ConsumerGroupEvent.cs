using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>The events of consumer groups.</summary>
internal static class ConsumerGroupEvent
{
    public sealed record ConsumerJoins(string Group, string Member, string Protocol) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"member {Member} joins with the {Protocol} protocol";
    }

    public sealed record InstanceJoins(string Group, string Instance, string Member, string Protocol, string? Former)
        : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"static member {Instance} joins as {Member} with the {Protocol} protocol, in place of {Former}";
    }

    public sealed record Refused(string Group, string Member, ErrorCode Error, string Reason) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"member {Member} is told {Error}: {Reason}";
    }

    public sealed record MemberLeaves(string Group, string Member) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"member {Member} leaves";
    }

    public sealed record InstanceLeavesForNow(string Group, string? Instance, string Member) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"static member {Instance}, {Member}, leaves for now";
    }

    public sealed record ConsumerRemoved(string Group, string Member, string Reason) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"member {Member} is removed: {Reason}";
    }

    public sealed record Assigned(string Group, int Epoch, string Assignor, int Members) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"target assignment of epoch {Epoch} made by {Assignor} for {Wording.Count(Members, "member")}";
    }

    public sealed record RemovalNotRecorded(string Group, string Member, ErrorCode Error) : GroupEvent(Group, LogLevel.Warning)
    {
        public override string Text => $"could not record the removal of member {Member} ({Error}); tries again";
    }

    public sealed record Converts(string Group, string Type, string Reason) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"becomes a {Type} group: {Reason}";
    }
}
