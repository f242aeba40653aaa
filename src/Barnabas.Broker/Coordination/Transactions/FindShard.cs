using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Transactions;

namespace Barnabas.Broker.Transactions;

/// <summary>Returns the coordinator of a partition of <c>__transaction_state</c>, once its decisions so far are durable.</summary>
internal delegate Task<CoordinatorAnswer<TransactionShard>> FindShard(int partition);
