using Barnabas.Broker.Metadata;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Management;

namespace Barnabas.Broker.Maintenance;

/// <summary>
/// After a rollback of the metadata, the controller would hand out producer ids again that this broker's logs already have. A log would
/// then take a new producer's first batch for a duplicate, and acknowledge the batch without storing it. Stateless.
/// </summary>
internal static class LostProducerIds
{
    /// <summary>An id that is further ahead comes from another cluster, with copied records.</summary>
    private const long MaxSkippedIds = 1_000_000;

    /// <summary>Uses up blocks of ids until the controller has passed those in the logs.</summary>
    /// <exception cref="IOException">The controller has refused a block.</exception>
    public static async Task SkipAsync(int brokerId, MetadataPart metadata, LogManager logs)
    {
        long next = Math.Max(metadata.Image().ProducerIds.NextProducerId, 0);
        long highest = logs.Logs.SelectMany(static log => log.ActiveProducers()).Select(static producer => producer.ProducerId)
            .Where(id => id < next + MaxSkippedIds).DefaultIfEmpty(-1).Max();
        while (next <= highest)
        {
            var request = new AllocateProducerIdsRequest { BrokerId = brokerId, BrokerEpoch = metadata.Own.Epoch };
            AllocateProducerIdsResponse block = await metadata.Source.ActiveController.AllocateProducerIdsAsync(request).ConfigureAwait(false);
            next = block.ErrorCode == ErrorCode.None
                ? block.ProducerIdStart + block.ProducerIdLen
                : throw new IOException($"The controller has refused a block of producer ids: {block.ErrorCode}.");
        }
    }
}
