using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups;

/// <summary>Something that happened to a group and that helps to explain its state. The log and <c>barnabas why</c> both show it.</summary>
internal abstract record GroupEvent(string Group, LogLevel Level)
{
    /// <summary>What happened, without the name of the group.</summary>
    public abstract string Text { get; }
}
