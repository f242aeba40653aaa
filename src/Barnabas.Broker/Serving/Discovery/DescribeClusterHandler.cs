using Barnabas.Broker.Hosting;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Discovery;

/// <summary>
/// DescribeCluster (KIP-700): in v1 the client says whether it asks for brokers or controllers (KIP-919), which must match the listener; v2 adds fenced brokers
/// (KIP-1073). Thread-safe.
/// </summary>
internal sealed class DescribeClusterHandler(BrokerIdentity identity, Func<MetadataImage> image, ClusterEndpointType endpoints)
    : ApiHandler<DescribeClusterRequest, DescribeClusterResponse>
{
    /// <summary>The leader of the quorum, or -1. Admin clients send their requests to the controller that the response names.</summary>
    internal Func<int> ActiveController { get; init; } = () => identity.NodeId;

    /// <summary>Anyone may list the brokers, but only administrators may list the controllers.</summary>
    private protected override DescribeClusterResponse? Authorize(RequestContext context, DescribeClusterRequest request) =>
        endpoints == ClusterEndpointType.Broker || context.May(Right.AlterCluster) ? null : Failed(ErrorCode.ClusterAuthorizationFailed, Refusals.OfCluster.Message!);

    protected override ValueTask<DescribeClusterResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request)
    {
        var asked = (ClusterEndpointType)request.EndpointType;
        if (!Enum.IsDefined(asked))
        {
            return new(Failed(ErrorCode.UnsupportedEndpointType, $"Unsupported endpoint type {request.EndpointType}"));
        }

        // Before version 1 a client cannot choose, and gets the kind that the listener serves.
        if (context.ApiVersion >= 1 && asked != endpoints)
        {
            return new(Failed(
                ErrorCode.MismatchedEndpointType,
                $"The request was sent to an endpoint of type {NameOf(endpoints)}, but we wanted an endpoint of type {NameOf(asked)}"));
        }

        string listener = context.Connection.ListenerName;
        var cluster = image().Cluster;
        var response = new DescribeClusterResponse
        {
            EndpointType = context.ApiVersion >= 1 ? (sbyte)endpoints : (sbyte)ClusterEndpointType.Broker,
            ClusterId = identity.ClusterId,
            ClusterAuthorizedOperations = request.IncludeClusterAuthorizedOperations ? context.OperationsOnCluster() : AuthorizedOperations.NotAsked,
        };
        if (endpoints == ClusterEndpointType.Controller)
        {
            AddControllers(cluster, listener, response);
            int active = ActiveController();
            response.ControllerId = response.Brokers.Exists(controller => controller.BrokerId == active) ? active : -1;
        }
        else
        {
            response.ControllerId = new ListenerView(cluster, listener).ControllerFor(identity.NodeId);
            AddBrokers(cluster, listener, request.IncludeFencedBrokers, response);
        }

        return new(response);
    }

    private static string NameOf(ClusterEndpointType type) => type == ClusterEndpointType.Broker ? "BROKER" : "CONTROLLER";

    private static void AddBrokers(ClusterImage cluster, string listener, bool withFenced, DescribeClusterResponse response)
    {
        foreach (var broker in cluster.Brokers.Values)
        {
            if ((!broker.Fenced || withFenced) && broker.Endpoint(listener) is { } endpoint)
            {
                response.Brokers.Add(new() { BrokerId = broker.Id, Host = endpoint.Host, Port = endpoint.Port, Rack = broker.Rack, IsFenced = broker.Fenced });
            }
        }
    }

    private static void AddControllers(ClusterImage cluster, string listener, DescribeClusterResponse response)
    {
        foreach (var controller in cluster.Controllers.Values)
        {
            if (controller.Endpoints.FirstOrDefault(endpoint => endpoint.Name == listener) is { } endpoint)
            {
                response.Brokers.Add(new() { BrokerId = controller.Id, Host = endpoint.Host, Port = endpoint.Port });
            }
        }
    }

    private static DescribeClusterResponse Failed(ErrorCode error, string message) => new() { ErrorCode = error, ErrorMessage = message };
}
