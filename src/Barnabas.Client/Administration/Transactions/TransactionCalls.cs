using System.Collections.Immutable;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Clusters;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Administration.Transactions;

/// <summary>Calls about the transactions of other producers (KIP-664). Thread-safe.</summary>
internal sealed class TransactionCalls(CallRunner runner)
{
    private readonly CoordinatorPlacement<string> _coordinators = new(runner.Cluster, CoordinatorType.Transaction, static id => id);

    public async Task<ImmutableArray<TransactionListing>> ListAsync(ListTransactionsOptions options, CancellationToken cancellation)
    {
        var request = new ListTransactionsRequest
        {
            StateFilters = [.. options.States.Select(static state => state.ToString())],
            ProducerIdFilters = [.. options.ProducerIds],
            DurationFilter = (long?)options.OlderThan?.TotalMilliseconds ?? -1,
            TransactionalIdPattern = options.TransactionalIdPattern is "" ? null : options.TransactionalIdPattern,
        };
        var listed = await EveryBroker.ListAsync<TransactionListing>(runner, "listTransactions", AskAsync, options, cancellation).ConfigureAwait(false);
        return [.. listed.DistinctBy(static one => one.TransactionalId).OrderBy(static one => one.TransactionalId, StringComparer.Ordinal)];

        async Task AskAsync(Ask<int, List<TransactionListing>> ask)
        {
            var response = await ask.SendAsync(request).ConfigureAwait(false);
            ask.ThrowIf(response.ErrorCode);
            ask.Set(ask.Broker, [.. response.TransactionStates.Select(one => new TransactionListing(one.TransactionalId, ask.Broker, one.ProducerId, StateOf(one.TransactionState)))]);
        }
    }

    public Task<Outcomes<string, TransactionDescription>> DescribeAsync(IEnumerable<string> ids, CallOptions? options, CancellationToken cancellation) => runner.RunAsync(
        new KeyedCall<string, TransactionDescription>("describeTransactions", _coordinators, static async ask =>
        {
            var response = await ask.SendAsync(new DescribeTransactionsRequest { TransactionalIds = [.. ask.Keys] }).ConfigureAwait(false);
            foreach (var described in response.TransactionStates)
            {
                if (described.ErrorCode == ErrorCode.None)
                {
                    ask.Set(described.TransactionalId, DescriptionOf(ask.Broker, described));
                }
                else
                {
                    ask.Fail(described.TransactionalId, described.ErrorCode);
                }
            }
        }),
        ids,
        options,
        cancellation);

    public async Task AbortAsync(AbortTransactionSpec transaction, CallOptions? options, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(transaction.ProducerEpoch);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(transaction.ProducerEpoch, short.MaxValue);
        // The marker carries the producer's own epoch, which a leader accepts only with transaction version 0.
        var marker = new WriteTxnMarkersRequest.WritableTxnMarker
        {
            ProducerId = transaction.ProducerId,
            ProducerEpoch = (short)transaction.ProducerEpoch,
            CoordinatorEpoch = transaction.CoordinatorEpoch,
            TransactionResult = false,
            Topics = [new() { Name = transaction.Partition.Topic, PartitionIndexes = [transaction.Partition.Partition] }],
        };
        var call = new KeyedCall<TopicPartition, Done>("abortTransaction", new LeaderPlacement(runner.Cluster), async ask =>
        {
            var response = await ask.SendAsync(new WriteTxnMarkersRequest { Markers = [marker] }).ConfigureAwait(false);
            if (response.Markers is [{ Topics: [{ Partitions: [var written] }] }])
            {
                ask.ThrowIf(written.ErrorCode);
                ask.Set(transaction.Partition, default);
            }
        });
        _ = (await runner.RunAsync(call, [transaction.Partition], options, cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    /// <summary>
    /// Takes each id over as a new producer would. The coordinator responds with CONCURRENT_TRANSACTIONS until it has aborted the open transaction.
    /// </summary>
    public Task<Outcomes<string, ProducerFence>> FenceAsync(IEnumerable<string> ids, CallOptions? options, CancellationToken cancellation) => runner.RunAsync(
        new KeyedCall<string, ProducerFence>("fenceProducers", _coordinators, static async ask =>
        {
            foreach (string id in ask.Keys)
            {
                var response = await ask.SendAsync(new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = Math.Max(ask.TimeoutMs, 1) }).ConfigureAwait(false);
                if (response.ErrorCode == ErrorCode.None)
                {
                    ask.Set(id, new(response.ProducerId, response.ProducerEpoch));
                }
                else
                {
                    ask.Fail(id, response.ErrorCode);
                }
            }
        })
        { AlsoRetries = static code => code == ErrorCode.ConcurrentTransactions },
        ids,
        options,
        cancellation);

    private static TransactionState StateOf(string name) => Enum.TryParse(name, out TransactionState state) ? state : TransactionState.Unknown;

    private static TransactionDescription DescriptionOf(int coordinator, DescribeTransactionsResponse.TransactionStateData described) => new(
        coordinator,
        StateOf(described.TransactionState),
        described.ProducerId,
        described.ProducerEpoch,
        TimeSpan.FromMilliseconds(described.TransactionTimeoutMs),
        described.TransactionStartTimeMs >= 0 ? described.TransactionStartTimeMs : null,
        [
            .. from topic in described.Topics.OrderBy(static topic => topic.Topic, StringComparer.Ordinal)
               from partition in topic.Partitions.Order()
               select new TopicPartition(topic.Topic, partition),
        ]);
}
