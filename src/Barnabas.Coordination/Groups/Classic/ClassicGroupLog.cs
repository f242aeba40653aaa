using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>Routine log messages about classic groups. Anything that explains a rebalance is a <see cref="ClassicGroupEvent"/>.</summary>
internal static partial class ClassicGroupLog
{
    [LoggerMessage(101, LogLevel.Information, "Group {Group}: gave a client the member id {Member} to join with, in state {State}")]
    public static partial void MemberIdGiven(this ILogger logger, string group, string member, ClassicGroupState state);

    [LoggerMessage(114, LogLevel.Debug, "Group {Group}: loaded in generation {Generation} with {Count} members")]
    public static partial void Loaded(this ILogger logger, string group, int generation, int count);
}
