using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>The events of classic groups.</summary>
internal static class ClassicGroupEvent
{
    public sealed record MemberJoins(string Group, string Member, ClassicGroupState State, string Reason) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"member {Member} joins with a new id, in state {State}; client reason: {Reason}";
    }

    public sealed record StaticMemberReplaced(string Group, string? Instance, string Member, string Former, ClassicGroupState State)
        : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"static member {Instance} goes on as {Member}, no more as {Former}, in state {State}";
    }

    public sealed record StaticMemberKept(string Group, string? Instance, string Member, string Former, ErrorCode Error)
        : GroupEvent(Group, LogLevel.Warning)
    {
        public override string Text => $"could not record static member {Instance} as {Member} ({Error}); it stays {Former}";
    }

    public sealed record Rebalances(string Group, int Generation, string Reason) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"prepares to rebalance after generation {Generation}: {Reason}";
    }

    public sealed record GenerationBegins(string Group, int Generation, int Count, string? Leader) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"generation {Generation} has {Wording.Count(Count, "member")}, led by {Leader}";
    }

    public sealed record Emptied(string Group, int Generation) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"empty as of generation {Generation}";
    }

    public sealed record EmptyNotRecorded(string Group, ErrorCode Error) : GroupEvent(Group, LogLevel.Warning)
    {
        public override string Text => $"could not record that it is empty or new: {Error}";
    }

    public sealed record MemberRemoved(string Group, string Member, string Reason) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"member {Member} is removed: {Reason}";
    }

    public sealed record NobodyJoined(string Group, int Count) : GroupEvent(Group, LogLevel.Warning)
    {
        public override string Text => $"nobody of {Wording.Count(Count, "member")} joined again in time; waits for their sessions to end";
    }

    public sealed record Assigned(string Group, int Generation, string Leader, int Count) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"assignment of generation {Generation} from its leader {Leader}, for {Wording.Count(Count, "member")}";
    }

    public sealed record WithoutAssignment(string Group, int Generation, int Count, string Member) : GroupEvent(Group, LogLevel.Warning)
    {
        public override string Text => $"generation {Generation}: no assignment for {Wording.Count(Count, "member")}, first {Member}";
    }

    public sealed record AssignmentNotRecorded(string Group, int Generation, ErrorCode Error) : GroupEvent(Group, LogLevel.Warning)
    {
        public override string Text => $"could not record the assignment of generation {Generation}: {Error}";
    }

    public sealed record MemberFenced(string Group, string Member, string Instance, string? Current) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"member {Member} of instance {Instance} is fenced: the instance is {Current} now";
    }
}
