using Barnabas.Broker.Partitions;
using Barnabas.Coordination.Transactions;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;

namespace Barnabas.Broker.Producing;

public sealed partial class ProduceHandler
{
    /// <summary>Creates a handler that refuses transactional records and does not name other leaders.</summary>
    public ProduceHandler(PartitionTable partitions)
        : this(
            partitions,
            new WriteHold(Threads.System),
            static (_, _) => Task.FromResult(PartitionsAnswer.Refused(ErrorCode.InvalidTxnState)),
            static (_, _, _) => throw new InvalidOperationException("Only a broker can validate the schemas of records."),
            new(static () => MetadataImage.Empty),
            new StalledAppends(Threads.System, TimeProvider.System, queuedRequests: int.MaxValue, queuedBytes: -1),
            new RefusedSequences(MemoryBudget.Unlimited()),
            static (_, _) => true)
    {
    }
}
