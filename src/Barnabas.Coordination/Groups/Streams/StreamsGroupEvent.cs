using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>The events that only Streams groups have. They share the others with consumer groups.</summary>
internal static class StreamsGroupEvent
{
    public sealed record NotReady(string Group, string Reason) : GroupEvent(Group, LogLevel.Information)
    {
        public override string Text => $"is not ready: {Reason}";
    }

    public sealed record ShutdownRequested(string Group, string Member) : GroupEvent(Group, LogLevel.Warning)
    {
        public override string Text => $"member {Member} asks the whole application to shut down";
    }
}
