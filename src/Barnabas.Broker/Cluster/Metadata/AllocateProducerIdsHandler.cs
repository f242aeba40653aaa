using Barnabas.Broker.Controllers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Metadata;

/// <summary>AllocateProducerIds (KIP-730): gives a broker a block of producer ids that no other broker gets. Thread-safe.</summary>
internal sealed class AllocateProducerIdsHandler(IActiveController controller) : ControllerApiHandler<AllocateProducerIdsRequest, AllocateProducerIdsResponse>
{
    protected override Task<AllocateProducerIdsResponse> AskAsync(AllocateProducerIdsRequest request) => controller.AllocateProducerIdsAsync(request);

    protected override AllocateProducerIdsResponse Refuse(ErrorCode error) => new() { ErrorCode = error };
}
