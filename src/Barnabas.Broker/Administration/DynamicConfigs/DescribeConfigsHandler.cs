using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Loggers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>
/// DescribeConfigs: v0 says only whether a value is the default; v1 where it comes from, with synonyms (KIP-226); v3 types and documentation
/// (KIP-569). Sensitive values are never shown. Thread-safe.
/// </summary>
internal sealed class DescribeConfigsHandler(BrokerIdentity identity, Func<MetadataImage> image, Func<BrokerConfiguration> configuration, LoggerConfigs loggers)
    : ApiHandler<DescribeConfigsRequest, DescribeConfigsResponse>
{
    /// <summary>Needs DESCRIBE_CONFIGS on each resource, which is checked with the resource.</summary>
    private protected override DescribeConfigsResponse? Authorize(RequestContext context, DescribeConfigsRequest request) => null;

    protected override ValueTask<DescribeConfigsResponse?> AnswerAsync(RequestContext context, DescribeConfigsRequest request)
    {
        var response = new DescribeConfigsResponse();
        // A single resource of an unknown type fails the whole request.
        bool isRefused = request.Resources.Exists(static resource => !IsKnown((ConfigResourceType)resource.ResourceType));
        foreach (var resource in request.Resources)
        {
            var result = new DescribeConfigsResponse.DescribeConfigsResult { ResourceType = resource.ResourceType, ResourceName = resource.ResourceName };
            var (error, entries) = isRefused
                ? Failed(ErrorCode.InvalidRequest, "The request names a resource of an unknown type.")
                : Find(context, (ConfigResourceType)resource.ResourceType, resource.ResourceName);
            if (error.IsFailure)
            {
                result.ErrorCode = error.Code;
                result.ErrorMessage = error.Message;
            }
            else if (DefaultFactor.IsIn(request.UnknownTaggedFields) && resource.ResourceType == (sbyte)ConfigResourceType.Topic
                && image().Topics.Find(resource.ResourceName) is { HasDefaultFactor: true })
            {
                result.UnknownTaggedFields = [DefaultFactor.Field];
            }

            foreach (var entry in Asked(entries, resource.ConfigurationKeys))
            {
                result.Configs.Add(Describe(entry, request, context.ApiVersion));
            }

            // Any invented group has all the defaults, so limiting repeated names is not enough.
            context.Memory?.Reserve(result.Configs.Sum(SizeOf));
            response.Results.Add(result);
        }

        return new(response);
    }

    /// <summary>An estimate in bytes.</summary>
    private static int SizeOf(DescribeConfigsResponse.DescribeConfigsResourceResult entry) =>
        128 + (64 * entry.Synonyms.Count) + (entry.Documentation?.Length ?? 0);

    private static bool IsKnown(ConfigResourceType type) => type != ConfigResourceType.Unknown && Enum.IsDefined(type);

    private static (ApiError Error, IEnumerable<ConfigEntry> Entries) Failed(ErrorCode error, string message) => (new(error, message), []);

    private static IEnumerable<ConfigEntry> Asked(IEnumerable<ConfigEntry> entries, List<string>? keys)
    {
        if (keys is null or { Count: 0 })
        {
            return entries;
        }

        var asked = keys.ToHashSet(StringComparer.Ordinal);
        return entries.Where(entry => asked.Contains(entry.Name));
    }

    private static DescribeConfigsResponse.DescribeConfigsResourceResult Describe(ConfigEntry entry, DescribeConfigsRequest request, short version)
    {
        var described = new DescribeConfigsResponse.DescribeConfigsResourceResult
        {
            Name = entry.Name,
            Value = entry.Value,
            ReadOnly = entry.IsReadOnly,
            IsSensitive = entry.IsSensitive,
            ConfigSource = (sbyte)entry.Source,
            ConfigType = (sbyte)entry.Type,
            Documentation = request.IncludeDocumentation ? entry.Documentation : null,
        };
        if (version == 0)
        {
            described.IsDefault = entry.Source == ConfigSource.Default;
        }

        if (request.IncludeSynonyms)
        {
            foreach (var synonym in entry.Synonyms)
            {
                described.Synonyms.Add(new() { Name = synonym.Name, Value = synonym.Value, Source = (sbyte)synonym.Source });
            }
        }

        return described;
    }

    private (ApiError Error, IEnumerable<ConfigEntry> Entries) Find(RequestContext context, ConfigResourceType type, string name) => type switch
    {
        _ when ConfigRights.Check(context, AclOperation.DescribeConfigs, new(type, name)) is { IsFailure: true } refusal => (refusal, []),
        ConfigResourceType.Topic => FindTopic(name),
        ConfigResourceType.Broker => FindBroker(name),
        ConfigResourceType.BrokerLogger => FindBrokerLogger(name),
        ConfigResourceType.ClientMetrics => name.Length == 0
            ? Failed(ErrorCode.InvalidRequest, "Client metrics subscription name must not be empty")
            : (ApiError.None, ClientMetricsConfigs.Describe(image().Configurations.Of(image().Configurations.Resolve(type, name)))),
        _ => name.Length == 0
            ? Failed(ErrorCode.InvalidRequest, "Group name must not be empty")
            : (ApiError.None, GroupConfiguration.Describe(image().Configurations.Of(image().Configurations.Resolve(type, name)), configuration())),
    };

    private (ApiError Error, IEnumerable<ConfigEntry> Entries) FindTopic(string name)
    {
        if (TopicName.Fault(name) is { } reason)
        {
            return Failed(ErrorCode.InvalidTopicException, reason);
        }

        var current = image();
        return current.Topics.Find(name) is not { } topic
            ? Failed(ErrorCode.UnknownTopicOrPartition, "")
            : (ApiError.None, configuration().ForTopic(current.Configurations.OfTopic(name)).Describe(DefaultReplicas.MinInSyncOf(topic)));
    }

    private (ApiError Error, IEnumerable<ConfigEntry> Entries) FindBroker(string name)
    {
        if (name.Length == 0)
        {
            return (ApiError.None, configuration().DescribeClusterDefaults());
        }

        var error = RequireThisBroker(name, $"{identity.NodeId} or empty string,");
        return error.IsFailure ? (error, []) : (ApiError.None, DescribeBroker(configuration()));
    }

    /// <summary>The defaults for replicas are those that a new topic would get now.</summary>
    private IEnumerable<ConfigEntry> DescribeBroker(BrokerConfiguration broker)
    {
        int factor = DefaultReplicas.FactorIn(image());
        int minimum = DefaultReplicas.MinInSyncOf(broker.GetIfSet(ServerConfigs.DefaultReplicationFactor) ?? factor);
        return broker.Describe().Select(entry =>
            entry.WithDefault(ServerConfigs.DefaultReplicationFactor.Name, factor).WithDefault(DefaultReplicas.MinInSyncKey, minimum));
    }

    private (ApiError Error, IEnumerable<ConfigEntry> Entries) FindBrokerLogger(string name)
    {
        if (name.Length == 0)
        {
            return Failed(ErrorCode.InvalidRequest, "Broker id must not be empty");
        }

        var error = RequireThisBroker(name, $"{identity.NodeId}");
        return error.IsFailure ? (error, []) : (ApiError.None, loggers.Describe());
    }

    private ApiError RequireThisBroker(string name, string expected)
    {
        if (!int.TryParse(name, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int id))
        {
            return new(ErrorCode.InvalidRequest, $"Broker id must be an integer, but it is: {name}");
        }

        return id == identity.NodeId ? ApiError.None : new(ErrorCode.InvalidRequest, $"Unexpected broker id, expected {expected} but received {name}");
    }
}
