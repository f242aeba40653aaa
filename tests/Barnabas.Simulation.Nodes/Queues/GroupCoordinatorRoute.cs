using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>Sends requests to the coordinator of a group, and looks for it again after a failure.</summary>
internal sealed class GroupCoordinatorRoute(Client client, string group)
{
    private int? _node;

    /// <summary>Whether the last request did not reach the coordinator, or got no response.</summary>
    public bool IsLost => _node is null;

    public async Task<TResponse?> AskAsync<TResponse>(IRequest<TResponse> request, Func<TResponse, ErrorCode> errorOf)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        _node ??= await client.AskAsync(client.AnyNode(), ApiKey.FindCoordinator, new FindCoordinatorRequest { CoordinatorKeys = [group] })
            is { Coordinators: [{ ErrorCode: ErrorCode.None } found] } ? found.NodeId - 1 : null;
        var response = _node is { } node ? await client.AskAsync(node, request.ApiKey, request) : null;
        if (response is null || errorOf(response) is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable)
        {
            _node = null;
        }

        return response;
    }
}
