using Barnabas.Broker.Controllers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.LogDirs;

/// <summary>AssignReplicasToDirs (KIP-858): a broker reports which of its log directories holds which partitions. Thread-safe.</summary>
internal sealed class AssignReplicasToDirsHandler(IClusterController controller)
    : ControllerApiHandler<AssignReplicasToDirsRequest, AssignReplicasToDirsResponse>
{
    protected override Task<AssignReplicasToDirsResponse> AskAsync(AssignReplicasToDirsRequest request) => controller.AssignReplicasToDirsAsync(request);

    protected override AssignReplicasToDirsResponse Refuse(ErrorCode error) => new() { ErrorCode = error };
}
