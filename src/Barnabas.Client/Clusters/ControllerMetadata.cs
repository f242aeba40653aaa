using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Clusters;

/// <summary>
/// Asks the controllers for the quorum's nodes and its leader (KIP-919), because controllers do not answer Metadata requests. Stateless.
/// </summary>
internal static class ControllerMetadata
{
    public const sbyte ControllerEndpoints = 2;

    private const short FirstWithEndpointTypes = 1;

    /// <summary>Returns the controllers in the form of a metadata response, in place of the brokers and without topics.</summary>
    /// <exception cref="KafkaException">
    /// <see cref="ErrorCode.MismatchedEndpointType"/>: the node is a broker. <see cref="ErrorCode.UnsupportedVersion"/>: the node is too old.
    /// </exception>
    public static async Task<MetadataResponse> AskAsync(BrokerLink link, CancellationToken cancellation)
    {
        using var answer = await link.AskAsync(ApiKey.DescribeCluster, RequestFor, cancellation).ConfigureAwait(false);
        var response = answer.Response;
        if (response.ErrorCode == ErrorCode.MismatchedEndpointType)
        {
            throw new KafkaException(response.ErrorCode, $"{link.Node} is a broker, not a controller: name it in bootstrap.servers, or name a controller in bootstrap.controllers.");
        }

        if (response.ErrorCode != ErrorCode.None)
        {
            throw new KafkaException(response.ErrorCode, response.ErrorMessage);
        }

        return new()
        {
            ClusterId = response.ClusterId,
            ControllerId = response.ControllerId,
            Brokers = [.. response.Brokers.Select(static node => new MetadataResponse.MetadataResponseBroker { NodeId = node.BrokerId, Host = node.Host, Port = node.Port, Rack = node.Rack })],
        };
    }

    /// <summary>Adds to an error that controllers support fewer requests than brokers.</summary>
    public static KafkaException Unsupported(KafkaException failure) =>
        new(failure.Code, $"{failure.Message} The request went to controllers, which support fewer APIs than brokers: connect to a broker (bootstrap.servers).", failure);

    private static DescribeClusterRequest RequestFor(short version) => version >= FirstWithEndpointTypes
        ? new() { EndpointType = ControllerEndpoints }
        : throw new KafkaException(ErrorCode.UnsupportedVersion, "The node is too old to describe controllers, which requires Kafka 3.7 or later (KIP-919).");
}
