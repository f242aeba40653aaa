namespace Barnabas.Client.Administration.Transactions;

/// <summary>The id and epoch that have replaced those of a fenced producer. Immutable.</summary>
/// <param name="ProducerId">The transactional id's producer id from now on.</param>
/// <param name="ProducerEpoch">Its new epoch.</param>
public sealed record ProducerFence(long ProducerId, int ProducerEpoch);
