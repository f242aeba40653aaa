using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Groups.Streams;

/// <summary>
/// StreamsGroupTopologyDescriptionUpdate (KIP-1331). Apache Kafka needs a Java plug-in to store descriptions and has none by default, and this responds as it
/// does then. Clients send the request only if a heartbeat asks for it. Stateless.
/// </summary>
internal sealed class TopologyDescriptionUpdateHandler
    : GroupApiHandler<StreamsGroupTopologyDescriptionUpdateRequest, StreamsGroupTopologyDescriptionUpdateResponse>
{
    private protected override StreamsGroupTopologyDescriptionUpdateResponse? Authorize(
        RequestContext context, StreamsGroupTopologyDescriptionUpdateRequest request) =>
        context.May(Right.ReadGroup, request.GroupId) ? null : new() { ErrorCode = ErrorCode.GroupAuthorizationFailed };

    protected override Task<StreamsGroupTopologyDescriptionUpdateResponse> AnswerAsync(
        RequestContext context, StreamsGroupTopologyDescriptionUpdateRequest request) =>
        Task.FromResult<StreamsGroupTopologyDescriptionUpdateResponse>(
            new() { ErrorCode = ErrorCode.UnsupportedVersion, ErrorMessage = "This broker does not store descriptions of topologies." });
}
