using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Transactions;

/// <summary>The response to InitProducerId or EndTxn: an error, or the id and epoch with which the producer continues. Immutable.</summary>
internal sealed record ProducerAnswer(ErrorCode Error, long ProducerId = Transaction.NoProducerId, short ProducerEpoch = Transaction.NoEpoch);
