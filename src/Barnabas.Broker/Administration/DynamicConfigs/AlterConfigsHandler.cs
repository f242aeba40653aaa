using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>AlterConfigs, the older API: replaces the whole configuration of a resource. The versions differ only in their encoding. Thread-safe.</summary>
internal sealed class AlterConfigsHandler : ApiHandler<AlterConfigsRequest, AlterConfigsResponse>
{
    private readonly IActiveController _controller;
    private readonly ConfigAlterer _alterer;

    internal AlterConfigsHandler(IActiveController controller, ConfigAlterer alterer)
    {
        _controller = controller;
        _alterer = alterer;
    }

    /// <summary>Needs ALTER_CONFIGS on each resource, which <see cref="AlterationCheck"/> checks first.</summary>
    private protected override AlterConfigsResponse? Authorize(RequestContext context, AlterConfigsRequest request) => null;

    protected override async ValueTask<AlterConfigsResponse?> AnswerAsync(RequestContext context, AlterConfigsRequest request)
    {
        var outcomes = await _alterer.AlterAsync(context, request.Resources, AlterationOf, request.ValidateOnly, async resources =>
        {
            var passed = new AlterConfigsRequest { Resources = resources, ValidateOnly = request.ValidateOnly };
            var answer = await _controller.For(context).AlterConfigsAsync(passed).ConfigureAwait(false);
            return answer.Responses.ConvertAll(static result => new ApiError(result.ErrorCode, result.ErrorMessage));
        }).ConfigureAwait(false);
        return new() { Responses = outcomes.ConvertAll(static outcome => ResultOf(outcome.Resource, outcome.Error)) };
    }

    private static ConfigAlteration AlterationOf(AlterConfigsRequest.AlterConfigsResource resource) => new(
        new ConfigResource((ConfigResourceType)resource.ResourceType, resource.ResourceName),
        resource.Configs.ConvertAll(static config => new ConfigChange(config.Name, ConfigOperation.Set, config.Value)),
        Replaces: true);

    private static AlterConfigsResponse.AlterConfigsResourceResponse ResultOf(
        AlterConfigsRequest.AlterConfigsResource resource, ApiError error) =>
        new() { ErrorCode = error.Code, ErrorMessage = error.Message, ResourceType = resource.ResourceType, ResourceName = resource.ResourceName };
}
