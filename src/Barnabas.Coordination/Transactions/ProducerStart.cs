namespace Barnabas.Coordination.Transactions;

/// <summary>The InitProducerId request of a transactional producer. After an error it carries the previous id and epoch, otherwise -1. Immutable.</summary>
internal sealed record ProducerStart(string TransactionalId, int TimeoutMs, long ProducerId, short ProducerEpoch)
{
    public bool Continues => ProducerId != Transaction.NoProducerId;
}
