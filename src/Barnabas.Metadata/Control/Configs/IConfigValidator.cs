using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Control.Configs;

/// <summary>The controller's view of the configuration table, which lives in another assembly. Implementations are pure.</summary>
internal interface IConfigValidator
{
    /// <summary>Checks all the values that the resource would have after a change. Returns <see cref="ApiError.None"/> if they are valid.</summary>
    ApiError Validate(ConfigResource resource, IReadOnlyDictionary<string, string> values, IReadOnlyDictionary<string, string> before);

    /// <summary>Whether the key holds a list, so that values can be appended and subtracted.</summary>
    bool IsList(ConfigResourceType type, string name);

    /// <summary>The key's default value as text, or null if it has none.</summary>
    string? Default(ConfigResourceType type, string name);

    /// <summary>Every topic key with its effective value, sorted by name, as CreateTopics returns them (KIP-525).</summary>
    /// <param name="configurations">The cluster's dynamic settings.</param>
    /// <param name="overrides">The topic's own settings.</param>
    /// <param name="defaultMinInSync">The value of <c>min.insync.replicas</c> if nobody has set it.</param>
    List<CreateTopicsResponse.CreatableTopicConfigs> DescribeTopic(
        ConfigurationsImage configurations, IReadOnlyDictionary<string, string> overrides, int? defaultMinInSync);
}
