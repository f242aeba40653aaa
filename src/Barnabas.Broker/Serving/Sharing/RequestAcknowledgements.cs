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

    /// <summary>
    /// Waits until every partition has its outcome. A member that holds other records waits for a third of a lock at
    /// most, because it cannot renew them until it has the response.
    /// </summary>
    public async ValueTask EndAsync(ShareSession session, SharingContext context)
    {
        Task written = AwaitWritesAsync();
        if (!written.IsCompleted)
        {
            await written.WaitAsync(TimeSpan.FromMilliseconds(session.LockDurationMs / 3), context.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (!written.IsCompleted && !session.HasLocks())
        {
            await written.ConfigureAwait(false);
        }

        foreach (var partition in Partitions)
        {
            partition.End(context.Metrics);
        }
    }

    private async Task AwaitWritesAsync()
    {
        foreach (var partition in Partitions)
        {
            await partition.Ended.ConfigureAwait(false);
        }
    }

    /// <summary>A partition that a request names twice has one result, so that result must cover both entries.</summary>
    private PartitionAcknowledgements Of(Guid topicId, int index, bool mayRenew) =>
        _partitions.TryGetValue((topicId, index), out var partition) ? partition : _partitions[(topicId, index)] = new(topicId, index, mayRenew);
}
