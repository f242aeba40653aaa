using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Quorum;

/// <summary>
/// UpdateFeatures (KIP-584): v0 allows downgrades with a flag; v1 has upgrade types and a dry run; v2 has no results for single features, because either all
/// are updated or none. Thread-safe.
/// </summary>
internal sealed class UpdateFeaturesHandler(IActiveController controller, TimeProvider time) : ApiHandler<UpdateFeaturesRequest, UpdateFeaturesResponse>
{
    private const string FailedForAll = "The update failed for all features since the following feature had an error: ";

    /// <summary>The error message that Kafka sends for a feature without an error.</summary>
    private const string NoError = "NONE";

    private protected override UpdateFeaturesResponse? Authorize(RequestContext context, UpdateFeaturesRequest request) =>
        context.May(Right.AlterCluster) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed, ErrorMessage = Refusals.OfCluster.Message };

    protected override async ValueTask<UpdateFeaturesResponse?> AnswerAsync(RequestContext context, UpdateFeaturesRequest request)
    {
        var answer = await ControllerAnswer<UpdateFeaturesResponse>.AskAsync(
            () => controller.For(context).UpdateFeaturesAsync(request, context.ApiVersion), request.TimeoutMs, time).ConfigureAwait(false);
        if (answer.Response is not { } response)
        {
            return new() { ErrorCode = answer.Error, ErrorMessage = null };
        }

        // A controller in another process has already added this.
        if (response.ErrorCode != ErrorCode.None && response.ErrorMessage?.StartsWith(FailedForAll, StringComparison.Ordinal) != true)
        {
            response.ErrorMessage = FailedForAll + response.ErrorMessage;
        }

        foreach (var result in response.Results)
        {
            result.ErrorMessage ??= NoError;
        }

        return response;
    }
}
