using Barnabas.Coordination.Transactions;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Producing;

public sealed partial class InitProducerIdHandler
{
    /// <summary>Creates a handler that refuses transactional producers.</summary>
    public InitProducerIdHandler(ProducerIdAllocator ids)
        : this(ids, static (_, _) => Task.FromResult(new ProducerAnswer(ErrorCode.UnsupportedVersion)))
    {
    }
}
