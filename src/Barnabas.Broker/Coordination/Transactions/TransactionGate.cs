using Barnabas.Broker.Peers;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;
using Barnabas.Threading;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// Verifies with a transaction's coordinator, on this broker or another, that partitions belong to the transaction, before this broker writes its first records
/// to them. Clients with transaction.version 2 do not add their partitions themselves, so these are added at the same time. Thread-safe.
/// </summary>
internal sealed class TransactionGate(
    int brokerId,
    TransactionCoordinator coordinator,
    PeerCalls<string, AddPartitionsCall, AddPartitionsToTxnResponse> peers,
    LeaderMoves leaders,
    Func<MetadataImage> image,
    Func<TransactionGateSettings> settings,
    TransactionMetrics metrics,
    Threads threads,
    TimeProvider time)
{
    /// <summary>Verifies or adds partitions of a producer's transaction.</summary>
    /// <param name="request">The transaction and the partitions.</param>
    /// <param name="adds">Whether to add them, instead of verifying that they were added.</param>
    public async Task<PartitionsAnswer> AskAsync(EnlistRequest request, bool adds)
    {
        if (!adds && !settings().Verifies)
        {
            return PartitionsAnswer.Fine;
        }

        long began = time.GetTimestamp();
        while (true)
        {
            var answer = await AskOnceAsync(request, adds).ConfigureAwait(false);

            // The markers of the producer's previous transaction are still being written. Our coordinators wait for that themselves, but Apache Kafka's do not.
            if (!adds || answer.Error != ErrorCode.ConcurrentTransactions || time.GetElapsedTime(began) >= settings().MaxRetryTime)
            {
                metrics.OnVerified(time.GetElapsedTime(began), answer.Error == ErrorCode.None ? answer.Missing.Count : request.Partitions.Count);
                return answer;
            }

            await threads.Delay(settings().RetryBackoff, time, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private async Task<PartitionsAnswer> AskOnceAsync(EnlistRequest request, bool adds)
    {
        var current = image();
        int partition = coordinator.PartitionOf(request.TransactionalId);
        int leader = current.Topics.Partition(TopicName.TransactionState, partition)?.Leader ?? -1;
        if (leader == brokerId)
        {
            return await coordinator.EnlistAsync(request, adds).ConfigureAwait(false);
        }

        if (peers.To(leader, current.Cluster) is not { } queue)
        {
            return PartitionsAnswer.Refused(ErrorCode.CoordinatorNotAvailable);
        }

        var call = new AddPartitionsCall(request, adds);
        try
        {
            return call.Read(await leaders.AskAsync(
                leader,
                current,
                [new TopicPartition(TopicName.TransactionState, partition)],
                ending => queue.AskAsync(call, current.Cluster, ending),
                CancellationToken.None).ConfigureAwait(false));
        }
        catch (BrokerLinkException failure) when (failure.Code == ErrorCode.UnsupportedVersion && !adds)
        {
            // A coordinator before Kafka 3.6 cannot verify partitions, and brokers of that age accepted the records unverified.
            return PartitionsAnswer.Fine;
        }
        catch (BrokerLinkException)
        {
            return PartitionsAnswer.Refused(ErrorCode.NetworkException);
        }
    }
}
