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

/// <summary>IncrementalAlterConfigs (KIP-339): sets, deletes, appends to and subtracts from single keys. The versions differ in their encoding. Thread-safe.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class IncrementalAlterConfigsHandler(
    BrokerIdentity identity,
    IActiveController controller,
    Func<MetadataImage> image,
    Func<BrokerConfiguration> configuration,
    LoggerConfigs loggers,
    TimeProvider time) : ApiHandler<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>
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
    private protected override IncrementalAlterConfigsResponse? Authorize(RequestContext context, IncrementalAlterConfigsRequest request) => null;

    protected override async ValueTask<IncrementalAlterConfigsResponse?> AnswerAsync(RequestContext context, IncrementalAlterConfigsRequest request)
    {
        var alterations = request.Resources.ConvertAll(static resource => new ConfigAlteration(
            new((ConfigResourceType)resource.ResourceType, resource.ResourceName),
            resource.Configs.ConvertAll(static config => new ConfigChange(config.Name, (ConfigOperation)config.ConfigOperation, config.Value)),
            Replaces: false));
        var errors = _check.Check(context, alterations);
        var passed = new IncrementalAlterConfigsRequest
        {
            Resources = [.. request.Resources.Where((resource, index) => !errors[index].IsFailure && !IsOfLoggers(resource))],
            ValidateOnly = request.ValidateOnly,
        };
        ControllerAnswer<IncrementalAlterConfigsResponse> answer = default;
        if (passed.Resources.Count > 0)
        {
            answer = await ControllerAnswer<IncrementalAlterConfigsResponse>.AskAsync(
                () => controller.For(context).IncrementalAlterConfigsAsync(passed), configuration().RequestTimeoutMs, time).ConfigureAwait(false);
        }

        var response = new IncrementalAlterConfigsResponse();
        int next = 0;
        for (int index = 0; index < errors.Length; index++)
        {
            var resource = request.Resources[index];
            var error = errors[index];
            if (!error.IsFailure && IsOfLoggers(resource))
            {
                // Log levels last until the broker stops, so the controller does not store them.
                loggers.Apply(request.ValidateOnly ? [] : alterations[index].Changes);
            }
            else if (!error.IsFailure)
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

    private static bool IsOfLoggers(IncrementalAlterConfigsRequest.AlterConfigsResource resource) => resource.ResourceType == (sbyte)ConfigResourceType.BrokerLogger;
}
