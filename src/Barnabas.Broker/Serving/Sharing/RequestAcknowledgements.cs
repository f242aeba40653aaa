using Barnabas.Broker.Requests;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Sharing;

/// <summary>The acknowledgements of one ShareFetch or ShareAcknowledge, by partition. Owned by the request.</summary>
internal sealed class RequestAcknowledgements
{
    private readonly OrderedDictionary<(Guid, int), PartitionAcknowledgements> _partitions = [];

    public RequestAcknowledgements(ShareFetchRequest request)
    {
        foreach (var topic in request.Topics)
        {
            foreach (var asked in topic.Partitions)
            {
                foreach (var batch in asked.AcknowledgementBatches)
                {
                    Of(topic.TopicId, asked.PartitionIndex, request.IsRenewAck).Add(batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes);
                }
            }
        }
    }

    public RequestAcknowledgements(ShareAcknowledgeRequest request)
    {
        foreach (var topic in request.Topics)
        {
            foreach (var asked in topic.Partitions)
            {
                var partition = Of(topic.TopicId, asked.PartitionIndex, request.IsRenewAck);
                foreach (var batch in asked.AcknowledgementBatches)
                {
                    partition.Add(batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes);
                }
            }
        }
    }

    public OrderedDictionary<(Guid, int), PartitionAcknowledgements>.ValueCollection Partitions => _partitions.Values;

    /// <summary>Applies the acknowledgements to their share partitions, which start to write them.</summary>
    public void Begin(RequestContext request, ShareSession session, SharingContext context)
    {
        foreach (var partition in Partitions)
        {
            partition.Begin(request, session, context);
        }
    }

    /// <summary>Waits until every partition has its outcome.</summary>
    public async ValueTask EndAsync(ShareMetrics metrics)
    {
        foreach (var partition in Partitions)
        {
            await partition.EndAsync(metrics).ConfigureAwait(false);
        }
    }

    /// <summary>A partition that a request names twice has one result, so that result must cover both entries.</summary>
    private PartitionAcknowledgements Of(Guid topicId, int index, bool mayRenew) =>
        _partitions.TryGetValue((topicId, index), out var partition) ? partition : _partitions[(topicId, index)] = new(topicId, index, mayRenew);
}
