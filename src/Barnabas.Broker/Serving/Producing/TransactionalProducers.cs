using Barnabas.Broker.Configuration;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Producing;

/// <summary>Gets the id and the epoch of a transactional producer from its coordinator. Thread-safe.</summary>
internal sealed class TransactionalProducers(ProducerIdAllocator ids, TransactionCoordinator coordinator, CurrentConfiguration configuration)
{
    public async Task<ProducerAnswer> StartAsync(ProducerStart start, string memoryOwner)
    {
        if (start.TimeoutMs <= 0 || start.TimeoutMs > configuration.Value.TransactionMaxTimeoutMs)
        {
            return new(ErrorCode.InvalidTransactionTimeout);
        }

        if (await ids.PrepareAsync().ConfigureAwait(false) is not ErrorCode.None and var error)
        {
            return new(error);
        }

        var decide = coordinator.WithinBudget<ProducerAnswer>(
            memoryOwner,
            start.TransactionalId,
            shard => TransactionSizes.OfStart(shard, start.TransactionalId),
            (shard, decision, reply) => shard.Start(decision, start, reply));
        var answer = await coordinator.AskAsync(start.TransactionalId, decide).ConfigureAwait(false);
        return answer.Response ?? new(answer.Error);
    }
}
