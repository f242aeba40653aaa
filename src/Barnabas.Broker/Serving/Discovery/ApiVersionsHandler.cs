using Barnabas.Broker.Hosting;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Discovery;

/// <summary>
/// ApiVersions: lists the APIs that the listener serves, taken from its handler table. v3 adds the name and version of the client's software (KIP-511) and
/// features (KIP-584). v4 also lists features whose lowest level is 0, which older Java clients cannot decode (KAFKA-17492). With v5 a client can name the
/// cluster and the broker that it means to reach (KIP-1242). A request of a newer, unknown version is answered
/// in v0 with only the supported versions of ApiVersions. Thread-safe.
/// </summary>
internal sealed class ApiVersionsHandler : ApiHandler<ApiVersionsRequest, ApiVersionsResponse>
{
    private const short FirstVersionWithSoftware = 3;
    private const short FirstVersionWithZeroLevels = 4;
    private const int NoNode = -1;

    private readonly Func<HandlerTable> _handlers;
    private readonly Func<MetadataImage> _image;

    /// <summary>The level of <c>kraft.version</c>, which is not in the metadata.</summary>
    private readonly Func<short> _kraftVersion;

    internal ApiVersionsHandler(Func<HandlerTable> handlers, Func<MetadataImage> image, Func<short> kraftVersion) =>
        (_handlers, _image, _kraftVersion) = (handlers, image, kraftVersion);

    /// <summary>The broker that clients must mean. Null on a controller listener, which does not check that, as in Apache Kafka.</summary>
    internal BrokerIdentity? Identity { get; init; }

    /// <summary>Needs no permission.</summary>
    private protected override ApiVersionsResponse? Authorize(RequestContext context, ApiVersionsRequest request) => null;

    protected override ValueTask<ApiVersionsResponse?> AnswerAsync(RequestContext context, ApiVersionsRequest request)
    {
        if (context.IsUnsupportedVersion)
        {
            return new(new ApiVersionsResponse { ErrorCode = ErrorCode.UnsupportedVersion, ApiKeys = [RangeOf(this)] });
        }

        if (context.ApiVersion >= FirstVersionWithSoftware)
        {
            if (!IsSoftwareText(request.ClientSoftwareName) || !IsSoftwareText(request.ClientSoftwareVersion))
            {
                return new(new ApiVersionsResponse { ErrorCode = ErrorCode.InvalidRequest });
            }

            context.Connection.SoftwareName = request.ClientSoftwareName;
            context.Connection.SoftwareVersion = request.ClientSoftwareVersion;
        }

        if (CheckDestination(request) is not ErrorCode.None and var error)
        {
            return new(new ApiVersionsResponse { ErrorCode = error });
        }

        var current = _image();
        var response = new ApiVersionsResponse { FinalizedFeaturesEpoch = current.Provenance.LastOffset };
        foreach (var handler in _handlers().Handlers)
        {
            response.ApiKeys.Add(RangeOf(handler));
        }

        if (current.Features.Migration != MigrationState.ZooKeeper)
        {
            AddFeatures(response, current, context.ApiVersion >= FirstVersionWithZeroLevels);
        }

        // A cluster that may still return to ZooKeeper keeps no copies.
        if (CopyEnvelope.HasSupportField(request.UnknownTaggedFields) && current.Features.Migration is MigrationState.None or MigrationState.Final)
        {
            response.UnknownTaggedFields = CopyEnvelope.SupportField(context.Quotas?.ProduceLimitOf(context.ClientId));
        }

        if (_kraftVersion() is > 0 and var level)
        {
            response.FinalizedFeatures.Add(new() { Name = FeatureName.KRaftVersion, MinVersionLevel = level, MaxVersionLevel = level });
        }

        return new(response);
    }

    private ErrorCode CheckDestination(ApiVersionsRequest request) => (request.ClusterId, request.NodeId) switch
    {
        (null, NoNode) => ErrorCode.None,
        (null, _) or (_, NoNode) => ErrorCode.InvalidRequest,
        var meant => Identity is { } own && meant != (own.ClusterId, own.NodeId) ? ErrorCode.RebootstrapRequired : ErrorCode.None,
    };

    private static ApiVersionsResponse.ApiVersion RangeOf(IApiHandler handler) =>
        new() { ApiKey = (short)handler.Key, MinVersion = handler.LowestVersion, MaxVersion = handler.HighestVersion };

    private static void AddFeatures(ApiVersionsResponse response, MetadataImage current, bool withZeroLevels)
    {
        foreach (var (name, range) in SupportedFeatures.All)
        {
            if (withZeroLevels || range.Min > 0)
            {
                response.SupportedFeatures.Add(new() { Name = name, MinVersion = range.Min, MaxVersion = range.Max });
            }
        }

        foreach (var (name, level) in current.Features.Levels)
        {
            if (level > 0)
            {
                response.FinalizedFeatures.Add(new() { Name = name, MinVersionLevel = level, MaxVersionLevel = level });
            }
        }
    }

    /// <summary>Allows letters and digits, and '-' and '.' between them, because the text may show up in metric names.</summary>
    private static bool IsSoftwareText(string text)
    {
        if (text.Length == 0 || !char.IsAsciiLetterOrDigit(text[0]) || !char.IsAsciiLetterOrDigit(text[^1]))
        {
            return false;
        }

        foreach (char character in text)
        {
            if (!char.IsAsciiLetterOrDigit(character) && character is not ('-' or '.'))
            {
                return false;
            }
        }

        return true;
    }
}
