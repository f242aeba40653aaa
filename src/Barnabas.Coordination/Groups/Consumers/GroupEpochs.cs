using Barnabas.Coordination.Runtime;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>Starts new epochs of consumer groups.</summary>
internal static class GroupEpochs
{
    /// <summary>How long until a group checks its subscribed topics again without a change notification.</summary>
    public const long RefreshIntervalMs = int.MaxValue;

    public static int Bump(Decision decision, ConsumerGroup group, long metadataHash, ILogger logger, long? emptySinceMs = null)
    {
        int epoch = group.Epoch + 1;
        decision.Append(ConsumerRecords.Epoch(group.Id, epoch, metadataHash, emptySinceMs));
        logger.EpochBegins(group.Id, epoch, metadataHash);
        return epoch;
    }
}
