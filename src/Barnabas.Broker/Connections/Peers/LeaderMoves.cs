using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Records;
using Barnabas.Threading;

namespace Barnabas.Broker.Peers;

/// <summary>
/// Ends the requests to a broker when that broker loses a partition that they concern. A frozen leader never responds, so
/// the caller would otherwise wait for its whole timeout while a successor is ready. Thread-safe.
/// </summary>
internal sealed class LeaderMoves(Threads threads) : IMetadataPublisher
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Request> _requests = [];
    private TopicsImage _topics = TopicsImage.Empty;

    public void OnMetadataChange(MetadataChange change)
    {
        lock (_gate)
        {
            if (ReferenceEquals(_topics, change.Image.Topics))
            {
                return;
            }

            _topics = change.Image.Topics;
            foreach (Request request in _requests)
            {
                EndIfMoved(request);
            }
        }
    }

    /// <summary>Waits for the response of a leader.</summary>
    /// <param name="leader">The broker that gets the request.</param>
    /// <param name="seen">The metadata by which the caller has chosen that broker.</param>
    /// <param name="partitions">The partitions that the request concerns. Those that the broker did not lead are ignored.</param>
    /// <param name="ask">Sends the request.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="BrokerLinkException">The leadership has moved. The request may still take effect.</exception>
    public async Task<T> AskAsync<T>(
        int leader, MetadataImage seen, IEnumerable<TopicPartition> partitions, Func<CancellationToken, Task<T>> ask, CancellationToken cancellation)
    {
        // Not disposed, because it may still be being cancelled. It has no timer.
        var ending = new CancellationTokenSource();
        var request = new LinkedListNode<Request>(new Request(leader, seen.Topics, partitions, ending));
        lock (_gate)
        {
            _requests.AddLast(request);
            if (!ReferenceEquals(_topics, seen.Topics))
            {
                EndIfMoved(request.Value);
            }
        }

        try
        {
            using var forwarding = cancellation.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), ending);
            return await ask(ending.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (request.Value.Moved is { } moved && !cancellation.IsCancellationRequested)
        {
            throw new BrokerLinkException(ErrorCode.NetworkException, $"Broker {leader} lost the leadership of {moved} before it responded.");
        }
        finally
        {
            lock (_gate)
            {
                _requests.Remove(request);
            }
        }
    }

    /// <summary>Called under the lock. The leader epochs tell which image is newer, because the caller's may be.</summary>
    private void EndIfMoved(Request request)
    {
        foreach (TopicPartition partition in request.Moved is null ? request.Partitions : [])
        {
            if (request.Seen.Find(partition.Topic) is { } topic
                && topic.Partition(partition.Partition) is { } before && before.Leader == request.Leader
                && _topics.Partition(topic.Id, partition.Partition) is { } now && now.Leader != request.Leader
                && now.LeaderEpoch > before.LeaderEpoch)
            {
                request.Moved = partition;

                // The caller must not continue under the lock, or on the metadata's thread.
                threads.Post(request.Ending.Cancel);
                return;
            }
        }
    }

    private sealed record Request(int Leader, TopicsImage Seen, IEnumerable<TopicPartition> Partitions, CancellationTokenSource Ending)
    {
        public TopicPartition? Moved { get; set; }
    }
}
