using System.ComponentModel;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.DynamicConfigs;
using Barnabas.Broker.Loggers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Configs;

/// <summary>AlterConfigs, the older API: replaces the whole configuration of a resource. The versions differ only in their encoding. Thread-safe.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AlterConfigsHandler(
    BrokerIdentity identity,
    IActiveController controller,
    Func<MetadataImage> image,
    Func<BrokerConfiguration> configuration,
    LoggerConfigs loggers,
    TimeProvider time) : ApiHandler<AlterConfigsRequest, AlterConfigsResponse>
{
    private readonly AlterationCheck _check = new(identity, image, configuration, loggers);

    /// <summary>Whether this is the controller's handler, to which brokers forward requests after checking their own part.</summary>
    internal bool IsOfController
    {
        init => _check.IsOfController = value;
    }

    /// <inheritdoc cref="CurrentConfiguration.FaultOf"/>
    internal Func<BrokerConfiguration, string?> FaultOf
    {
        init => _check.FaultOf = value;
    }

    /// <summary>Needs ALTER_CONFIGS on each resource, which <see cref="AlterationCheck"/> checks first.</summary>
    private protected override AlterConfigsResponse? Authorize(RequestContext context, AlterConfigsRequest request) => null;

    protected override async ValueTask<AlterConfigsResponse?> AnswerAsync(RequestContext context, AlterConfigsRequest request)
    {
        var errors = _check.Check(context, request.Resources.ConvertAll(static resource => new ConfigAlteration(
            new((ConfigResourceType)resource.ResourceType, resource.ResourceName),
            resource.Configs.ConvertAll(static config => new ConfigChange(config.Name, ConfigOperation.Set, config.Value)),
            Replaces: true)));
        var passed = new AlterConfigsRequest
        {
            Resources = [.. request.Resources.Where((_, index) => !errors[index].IsFailure)],
            ValidateOnly = request.ValidateOnly,
        };
        ControllerAnswer<AlterConfigsResponse> answer = default;
        if (passed.Resources.Count > 0)
        {
            answer = await ControllerAnswer<AlterConfigsResponse>.AskAsync(
                () => controller.For(context).AlterConfigsAsync(passed), configuration().RequestTimeoutMs, time).ConfigureAwait(false);
        }

        var response = new AlterConfigsResponse();
        int next = 0;
        for (int index = 0; index < errors.Length; index++)
        {
            var resource = request.Resources[index];
            var error = errors[index];
            if (!error.IsFailure)
            {
                error = answer.Response?.Responses[next++] is { } answered ? new(answered.ErrorCode, answered.ErrorMessage) : new(answer.Error);
            }

            response.Responses.Add(new()
            {
                ErrorCode = error.Code,
                ErrorMessage = error.Message,
                ResourceType = resource.ResourceType,
                ResourceName = resource.ResourceName,
            });
        }

        return response;
    }
}
