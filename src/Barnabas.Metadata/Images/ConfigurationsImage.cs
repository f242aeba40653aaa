using System.Collections.Immutable;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Images;

/// <summary>Dynamic configuration values by resource; a resource without values is absent. Immutable.</summary>
internal sealed record ConfigurationsImage(ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>> Resources)
{
    public static ConfigurationsImage Empty { get; } = new(ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>>.Empty);

    public static ImmutableSortedDictionary<string, string> NoValues { get; } = ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    public ImmutableSortedDictionary<string, string> Of(ConfigResource resource) => Resources.GetValueOrDefault(resource, NoValues);

    public ImmutableSortedDictionary<string, string> OfTopic(string topic) => Of(ConfigResource.Topic(topic));

    /// <summary>Returns the resource that a request refers to. Earlier releases stored names that a request can only give in their shortened form.</summary>
    internal ConfigResource Resolve(ConfigResourceType type, string name) =>
        new(type, StringLimit.Resolve(name, Resources.Keys.Where(resource => resource.Type == type).Select(static resource => resource.Name)));
}
