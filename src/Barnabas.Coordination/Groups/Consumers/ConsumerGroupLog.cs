using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>Routine log messages about consumer groups. Anything that explains a rebalance is a <see cref="ConsumerGroupEvent"/>.</summary>
internal static partial class ConsumerGroupLog
{
    [LoggerMessage(126, LogLevel.Information, "Group {Group}: epoch {Epoch}, metadata hash {Hash}")]
    public static partial void EpochBegins(this ILogger logger, string group, int epoch, long hash);

    [LoggerMessage(128, LogLevel.Debug, "Group {Group}: member {Member} is {State} in epoch {Epoch}; has {Assigned}, is to give up {Pending}")]
    public static partial void Reconciled(this ILogger logger, string group, string member, MemberState state, int epoch, PartitionEpochs assigned, PartitionEpochs pending);

    [LoggerMessage(129, LogLevel.Information, "Group {Group}: looked at {Topics} topics for regular expressions {Expressions}")]
    public static partial void RegexesResolved(this ILogger logger, string group, int topics, string expressions);
}
