using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>IncrementalAlterConfigs (KIP-339): sets, deletes, appends to and subtracts from single keys. The versions differ in their encoding. Thread-safe.</summary>
internal sealed class IncrementalAlterConfigsHandler : ApiHandler<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>
{
    private readonly IActiveController _controller;
    private readonly ConfigAlterer _alterer;

    internal IncrementalAlterConfigsHandler(IActiveController controller, ConfigAlterer alterer)
    {
        _controller = controller;
        _alterer = alterer;
    }

    /// <summary>Needs ALTER_CONFIGS on each resource, which <see cref="AlterationCheck"/> checks first.</summary>
    private protected override IncrementalAlterConfigsResponse? Authorize(RequestContext context, IncrementalAlterConfigsRequest request) => null;

    protected override async ValueTask<IncrementalAlterConfigsResponse?> AnswerAsync(RequestContext context, IncrementalAlterConfigsRequest request)
    {
        var outcomes = await _alterer.AlterAsync(context, request.Resources, AlterationOf, request.ValidateOnly, async resources =>
        {
            var passed = new IncrementalAlterConfigsRequest { Resources = resources, ValidateOnly = request.ValidateOnly };
            var answer = await _controller.For(context).IncrementalAlterConfigsAsync(passed).ConfigureAwait(false);
            return answer.Responses.ConvertAll(static result => new ApiError(result.ErrorCode, result.ErrorMessage));
        }).ConfigureAwait(false);
        return new() { Responses = outcomes.ConvertAll(static outcome => ResultOf(outcome.Resource, outcome.Error)) };
    }

    private static ConfigAlteration AlterationOf(IncrementalAlterConfigsRequest.AlterConfigsResource resource) => new(
        new ConfigResource((ConfigResourceType)resource.ResourceType, resource.ResourceName),
        resource.Configs.ConvertAll(static config => new ConfigChange(config.Name, (ConfigOperation)config.ConfigOperation, config.Value)),
        Replaces: false);

    private static IncrementalAlterConfigsResponse.AlterConfigsResourceResponse ResultOf(
        IncrementalAlterConfigsRequest.AlterConfigsResource resource, ApiError error) =>
        new() { ErrorCode = error.Code, ErrorMessage = error.Message, ResourceType = resource.ResourceType, ResourceName = resource.ResourceName };
}
